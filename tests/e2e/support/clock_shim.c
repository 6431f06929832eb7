// Moves the wall clock of a process ahead by the seconds in the file $AURORA_CLOCK_SHIM, a native int64 that may change.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>

#define NEXT(name) static __typeof__(&name) next; next = next ? next : dlsym(RTLD_NEXT, #name)

static int64_t Ahead(void) {
  static volatile int64_t* seconds;
  if (!seconds) seconds = mmap(0, 8, PROT_READ, MAP_SHARED, open(getenv("AURORA_CLOCK_SHIM"), O_RDONLY | O_CLOEXEC), 0);
  return *seconds;
}

// A deadline by the kernel's clock. Monotonic ones are small.
static struct timespec Real(const struct timespec* at) {
  return (struct timespec){at->tv_sec - (at->tv_sec > 1000000000 ? Ahead() : 0), at->tv_nsec};
}

int clock_gettime(clockid_t clock, struct timespec* out) {
  NEXT(clock_gettime);
  const int result = next(clock, out);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) out->tv_sec += Ahead();
  return result;
}

time_t time(time_t* out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return out ? (*out = now.tv_sec) : now.tv_sec;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* at) {
  NEXT(pthread_cond_timedwait);
  const struct timespec real = Real(at);
  return next(condition, mutex, &real);
}

long syscall(long number, long a, long b, long c, long d, long e, long f) {
  NEXT(syscall);
  if (number != SYS_futex || !(b & FUTEX_CLOCK_REALTIME) || !d) return next(number, a, b, c, d, e, f);
  const struct timespec real = Real((const struct timespec*)d);
  return next(number, a, b, c, (long)&real, e, f);
}
