/*
 * Preloaded into a node, which runs in its own folder: records in the folder "synced" what each sync has put on the
 * disk. PowerSupply.java rebuilds the data folder from that.
 *
 * Each file and folder has a key that stays the same when it is renamed. synced/KEY is the content of a file at its
 * last sync, or the lines "d|f KEY NAME" of a folder. The key of the node's own folder is "root".
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAME_BYTES = 96, BLOCK_BYTES = 1 << 16 };

static pthread_mutex_t recording = PTHREAD_MUTEX_INITIALIZER;
static struct statx root;
static long syncs, last_sync = -1;

static void require(int is_true, const char *what) {
  if (!is_true) {
    fprintf(stderr, "record-syncs.c cannot %s: %s\n", what, strerror(errno));
    _exit(99);
  }
}

static int examine(int folder, const char *name, struct statx *facts) {
  return statx(folder, name, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW, STATX_TYPE | STATX_INO | STATX_BTIME, facts) == 0;
}

/* The time of creation tells a file from a deleted one with the same inode. */
static void key_of(const struct statx *facts, char *key) {
  if (facts->stx_ino == root.stx_ino) {
    strcpy(key, "root");
  } else {
    sprintf(key, "%llu-%lld.%u", facts->stx_ino, facts->stx_btime.tv_sec, facts->stx_btime.tv_nsec);
  }
}

/* Writes only the blocks that have changed, because the log is synced for each entry. */
static void record_file(int file, const char *record) {
  static char now[BLOCK_BYTES], before[BLOCK_BYTES];
  int copy = open(record, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  require(copy >= 0, "open a record");
  off_t at = 0;
  for (ssize_t length; (length = pread(file, now, BLOCK_BYTES, at)) > 0; at += length) {
    if (pread(copy, before, length, at) != length || memcmp(now, before, length) != 0) {
      require(pwrite(copy, now, length, at) == length, "write a record");
    }
  }
  require(ftruncate(copy, at) == 0 && close(copy) == 0, "close a record");
}

/* Returns the lines of a folder, which the caller frees; NULL if a file was renamed or deleted meanwhile. */
static char *list(int folder) {
  struct dirent **entries;
  int count = scandirat(folder, ".", &entries, NULL, alphasort), is_whole = 1;
  char *text, key[NAME_BYTES];
  size_t size;
  FILE *lines = open_memstream(&text, &size);
  for (int i = 0; i < count; i++) {
    const char *name = entries[i]->d_name;
    struct statx facts;
    if (!examine(folder, name, &facts)) {
      is_whole &= errno != ENOENT;
    } else if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0) {
      key_of(&facts, key);
      fprintf(lines, "%c %s %s\n", S_ISDIR(facts.stx_mode) ? 'd' : 'f', key, name);
    }
    free(entries[i]);
  }
  if (count >= 0) free(entries);
  fclose(lines);
  if (!is_whole) free(text);
  return is_whole ? text : NULL;
}

static void record_folder(int folder, const char *record) {
  char *text;
  while (!(text = list(folder))) continue;
  FILE *draft = fopen("synced/draft", "we");
  require(draft && fputs(text, draft) >= 0 && fclose(draft) == 0, "write a record");
  require(rename("synced/draft", record) == 0, "rename a record");
  free(text);
}

static void record(const char *path, int with_content) {
  int file = open(path, O_RDONLY | O_CLOEXEC);
  struct statx facts;
  char name[NAME_BYTES] = "synced/";
  require(file >= 0 && examine(file, "", &facts), "read what is synced");
  key_of(&facts, name + strlen(name));
  if (S_ISDIR(facts.stx_mode)) {
    DIR *entries = with_content ? opendir(path) : NULL;
    for (struct dirent *entry; entries && (entry = readdir(entries));) {
      char *inner;
      if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
        require(asprintf(&inner, "%s/%s", path, entry->d_name) > 0, "allocate memory");
        record(inner, 1);
        free(inner);
      }
    }
    if (entries) closedir(entries);
    record_folder(file, name);
  } else if (S_ISREG(facts.stx_mode)) {
    record_file(file, name);
  }
  close(file);
}

/* Without a record of the root, all data is on the disk: the node is new, or its power has just returned. */
__attribute__((constructor)) static void start(void) {
  require(examine(AT_FDCWD, ".", &root), "read the folder of the node");
  if (access("synced/root", F_OK) != 0) {
    require(mkdir("synced", 0700) == 0 || errno == EEXIST, "create the folder for records");
    if (access("data", F_OK) == 0) record("data", 1);
    record(".", 0);
  }
  FILE *order = fopen("power-lasts", "re");
  if (order) {
    require(fscanf(order, "%ld", &last_sync) == 1, "read the number of syncs");
    fclose(order);
  }
}

static int record_sync(int file, const char *function) {
  char path[NAME_BYTES];
  sprintf(path, "/proc/self/fd/%d", file);
  pthread_mutex_lock(&recording);
  if (syncs++ == last_sync) {
    close(open("power-is-off", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    for (;;) pause();
  }
  record(path, 0);
  pthread_mutex_unlock(&recording);
  return ((int (*)(int))dlsym(RTLD_NEXT, function))(file);
}

int fsync(int file) { return record_sync(file, "fsync"); }

int fdatasync(int file) { return record_sync(file, "fdatasync"); }
