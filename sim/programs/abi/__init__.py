"""The structures that programs and the kernel exchange, one file a subject. `structure.py` says how to declare one."""
