"""Reads the bytes of a TCP connection as typed requests and replies. Each protocol has one file.

Start with `message.py` and `decoder.py`. `conversation.py` has the table of protocols, and is what other packages use.

The decoders use no database drivers. A driver reads only the server's side, and step names must not depend on what is
installed. In addition, redis-py takes hiredis if it finds it, which would change the programs under test.
"""
