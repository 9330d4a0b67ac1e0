// The test VMs run Debian 13's User Mode Linux, which restores floating-point registers from a fixed-size
// buffer. On processors with AMX, the host's kernel requires a larger buffer, so the VM crashes. This library
// is preloaded to intercept that ptrace call and pad the buffer with zeros.
#define _GNU_SOURCE
#include <cpuid.h>
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#define CPUID_XSAVE 13

static long (*real_ptrace)(int, int, void *, void *);
static char buffer[65536];
static unsigned xsave_size;

__attribute__((constructor)) static void initialize(void) {
  unsigned eax, ecx, edx;
  real_ptrace = dlsym(RTLD_NEXT, "ptrace");
  __get_cpuid_count(CPUID_XSAVE, 0, &eax, &xsave_size, &ecx, &edx);
  if (xsave_size > sizeof buffer) abort();
}

long ptrace(int request, int pid, void *address, void *data) {
  struct iovec *registers = data;
  if (request != PTRACE_SETREGSET || (long)address != NT_X86_XSTATE || registers->iov_len >= xsave_size)
    return real_ptrace(request, pid, address, data);
  memcpy(buffer, registers->iov_base, registers->iov_len);
  return real_ptrace(request, pid, address, &(struct iovec){buffer, xsave_size});
}
