"""Convert trained models to Brains. Only `brain` and `problem` can be imported without NumPy."""
