server:
  listen: 127.0.0.1:8080
admin:
  on_proxy_port: false
policy:
  - kind: Provider
    name: openai
    spec: {type: openai, credentials: [{api_key: "env:OPENAI_API_KEY"}]}
  - kind: Provider
    name: anthropic
    spec: {type: anthropic, credentials: [{api_key: "env:ANTHROPIC_API_KEY"}]}
  - kind: Alias
    name: chat
    spec:
      targets:
        - {model: openai/gpt-6-sol}
        - {model: anthropic/claude-sonnet-5-5, order: 1}  # the fallback
  - {kind: Budget, name: "path:/search@month", spec: {limit_usd: 500}}
  - {kind: AuthKey, name: app, spec: {user_path: /search}}
  - {kind: Guardrail, name: sensitive, spec: {type: sensitive_data}}
