/* `driver save N` correctly saves a checkpoint of N MiB, in writes of 1 MiB that all differ.
   `driver check N` fails if the checkpoint has another size or a wrong block, or is missing after `saved`. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static long block[(1 << 20) / sizeof(long)], found[(1 << 20) / sizeof(long)];

static void fill(long number) {
    for (size_t index = 0; index < sizeof block / sizeof *block; index++) block[index] = (number << 20 | index) * 0x9E3779B97F4A7C15UL;
}

int main(int count, char **words) {
    long blocks = count == 3 ? atol(words[2]) : 0;
    if (count == 3 && !strcmp(words[1], "check")) {
        int fd = open("model", O_RDONLY);
        if (fd < 0) return getchar() != EOF;
        for (long number = 0; number < blocks; number++)
            if (fill(number), read(fd, found, sizeof found) != sizeof found || memcmp(found, block, sizeof block)) return 1;
        return read(fd, found, 1) != 0;
    }
    int fd = open("model.tmp", O_WRONLY | O_CREAT | O_TRUNC, 0644);
    for (long number = 0; number < blocks; number++)
        if (fill(number), write(fd, block, sizeof block) != sizeof block) return 1;
    return fsync(fd) || rename("model.tmp", "model") || fsync(open(".", O_RDONLY)) || puts("saved") < 0;
}
