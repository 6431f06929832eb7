# The forms of api_base, and where the key comes from.
model_list:
  - {model_name: messages, litellm_params: {model: anthropic/claude-x, api_base: "https://a.example/x/v1/messages"}}
  - {model_name: claude, litellm_params: {model: claude-sonnet-4-5, api_key: os.environ/TEAM_KEY}}
  - {model_name: gemini, litellm_params: {model: gemini/gemini-x}}
  - {model_name: publisher, litellm_params: {model: gemini/gemini-x, api_base: "https://b.example/v1/publishers/google"}}
  - {model_name: whole-url, litellm_params: {model: groq/m, api_base: "https://c.example/v1/chat/completions"}}
  - {model_name: no-path, litellm_params: {model: openai/m, api_base: "https://d.example", api_key: written-out}}
  - {model_name: no-key, litellm_params: {model: openai/m, api_base: "https://e.example/v1", api_key: none}}
  - {model_name: vllm, litellm_params: {model: hosted_vllm/org/m, api_base: "https://f.example/v1"}}
  - {model_name: mistral, litellm_params: {model: mistral/m, api_base: "https://g.example/x"}}
  - {model_name: fireworks, litellm_params: {model: fireworks_ai/m}}
  - {model_name: moonshot, litellm_params: {model: moonshot/m}}
  - {model_name: cohere, litellm_params: {model: cohere/command-x}}
  - {model_name: ollama, litellm_params: {model: ollama_chat/m}}
  - {model_name: azure, litellm_params: {model: azure/prod, api_base: "https://h.example"}, model_info: {base_model: azure/gpt-4o}}
  - {model_name: azure-v1, litellm_params: {model: azure/prod, api_base: "https://h.example", api_version: v1}}
  - {model_name: bedrock, litellm_params: {model: "bedrock/converse/amazon.nova-lite-v1:0", aws_region_name: eu-west-1}}
  - {model_name: "xai/*", litellm_params: {model: "xai/*"}}
  - {model_name: mocked, litellm_params: {model: openai/gpt-4o, mock_response: pong}}
