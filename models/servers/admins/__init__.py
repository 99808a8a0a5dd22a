"""The recipes' clients, extended with administrative operations that do not change the data that clients read."""
