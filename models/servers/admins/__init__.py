"""The recipes' clients, extended with an administrator's operations. None of these changes what a client reads."""
