# Fallbacks of fallbacks, default fallbacks, and no retries.
model_list:
  - {model_name: openai/a, litellm_params: {model: openai/a}}
  - {model_name: b, litellm_params: {model: groq/b}}
  - {model_name: c, litellm_params: {model: xai/c}}
  - {model_name: d, litellm_params: {model: deepseek/d}}
  - {model_name: e, litellm_params: {model: cerebras/e}}
router_settings:
  num_retries: 0
  fallbacks: [{openai/a: [b, c]}, {b: [d]}]
  default_fallbacks: [e]
