"""What `sim new --openapi` writes: a `.http` file with one request for each operation of an OpenAPI 3 document.

`document` reads the operations, `order` sorts them, `values` fills their schemas, and `writer` links and writes them.
A run reads only the resulting file, so it depends neither on this package nor on the libraries that it uses.
"""
