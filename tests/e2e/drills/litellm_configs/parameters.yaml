# Default parameters in each protocol, and several deployments of one name.
model_list:
  - model_name: sampled
    litellm_params: {model: groq/m, temperature: 0.2, top_p: 0.5, seed: 1, max_tokens: 50, extra_body: {think: False}}
  - {model_name: claude, litellm_params: {model: anthropic/claude-x, temperature: 0.3, max_tokens: 70, stop: END}}
  - {model_name: gemini, litellm_params: {model: gemini/gemini-x, temperature: 0.4, max_tokens: 90}}
  - {model_name: limited, litellm_params: {model: openai/m, max_tokens: 10}}
  - {model_name: effort, litellm_params: {model: openai/o3, reasoning_effort: low}}
  - {model_name: unknown, litellm_params: {model: openai/m, of_next_year: 1}}
  - {model_name: pool, litellm_params: {model: openai/m, api_key: os.environ/FIRST_KEY, weight: 0.9, timeout: 20}}
  - {model_name: pool, litellm_params: {model: openai/m, api_key: os.environ/SECOND_KEY, weight: 0.1, timeout: 700}}
