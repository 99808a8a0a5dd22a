/* `driver load N` makes N commits of one key each, and prints a line after each. `driver check` looks up one key for
   each line of its standard input. */
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#define MUST(call) do { int e = call; if (e) { fprintf(stderr, "%s: %s\n", #call, mdb_strerror(e)); exit(1); } } while (0)
int main(int argc, char **argv) {
  MDB_env *env; MDB_txn *txn; MDB_dbi dbi; int n = 0; char line[99];
  MDB_val key = {sizeof n, &n}, value = {sizeof line, memset(line, 'x', sizeof line)};
  MUST(mdb_env_create(&env));
  MUST(mdb_env_open(env, ".", 0, 0644));
  if (!strcmp(argv[1], "load"))
    for (; n < atoi(argv[2]); n++) {
      MUST(mdb_txn_begin(env, 0, 0, &txn)); MUST(mdb_dbi_open(txn, 0, 0, &dbi));
      MUST(mdb_put(txn, dbi, &key, &value, 0)); MUST(mdb_txn_commit(txn));
      printf("committed %d\n", n); fflush(stdout);
    }
  else {
    MUST(mdb_txn_begin(env, 0, 0, &txn)); MUST(mdb_dbi_open(txn, 0, 0, &dbi));
    for (; fgets(line, sizeof line, stdin); n++) MUST(mdb_get(txn, dbi, &key, &value));
  }
}
