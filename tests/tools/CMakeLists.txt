aurora_add_modules()
