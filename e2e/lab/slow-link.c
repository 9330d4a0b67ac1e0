// Forwards Ethernet frames between two TAP devices, with a delay, a bandwidth limit and a router's drop-tail queue.
// It replaces netem, which many virtual machines' kernels lack. It exits when a device is deleted.
// Usage: slow-link DELAY_MS QUEUE_MS TAP_A MBIT_FROM_A TAP_B MBIT_FROM_B
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_ether.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

struct frame {
  struct frame *next;
  double due_ms;
  size_t length;
  char data[];
};

struct direction {
  int tap;
  double bytes_per_ms;
  double busy_until_ms;  // when the router will have sent everything in its queue
  struct frame *first, *last;
};

static double delay_ms, queue_ms;

static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static struct direction open_direction(const char *name, const char *mbit) {
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int tap = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (tap < 0 || ioctl(tap, TUNSETIFF, &request) < 0) err(1, "cannot open %s", name);
  return (struct direction){.tap = tap, .bytes_per_ms = atof(mbit) * 1000 / 8};
}

static void receive(struct direction *from) {
  char buffer[ETH_FRAME_LEN];
  ssize_t length;
  while ((length = read(from->tap, buffer, sizeof buffer)) > 0) {
    double now = now_ms();
    if (from->busy_until_ms > now + queue_ms) continue;
    if (from->busy_until_ms < now) from->busy_until_ms = now;
    from->busy_until_ms += length / from->bytes_per_ms;
    struct frame *frame = malloc(sizeof *frame + length);
    if (!frame) err(1, "malloc");
    *frame = (struct frame){.due_ms = from->busy_until_ms + delay_ms, .length = length};
    memcpy(frame->data, buffer, length);
    if (from->first) from->last->next = frame;
    else from->first = frame;
    from->last = frame;
  }
  if (errno != EAGAIN) err(1, "read");
}

// Returns the time until the next frame is due, or -1 if the queue is empty. Rounding up batches the wakeups.
static int deliver(struct direction *from, int tap) {
  double now = now_ms();
  while (from->first && from->first->due_ms <= now) {
    struct frame *frame = from->first;
    if (write(tap, frame->data, frame->length) < 0) warn("dropped a frame");
    from->first = frame->next;
    free(frame);
  }
  return from->first ? (int)(from->first->due_ms - now) + 1 : -1;
}

int main(int argc, char **argv) {
  if (argc != 7) errx(2, "usage: slow-link DELAY_MS QUEUE_MS TAP_A MBIT_FROM_A TAP_B MBIT_FROM_B");
  delay_ms = atof(argv[1]);
  queue_ms = atof(argv[2]);
  struct direction a = open_direction(argv[3], argv[4]), b = open_direction(argv[5], argv[6]);
  if (daemon(1, 1) < 0) err(1, "daemon");
  struct pollfd taps[] = {{.fd = a.tap, .events = POLLIN}, {.fd = b.tap, .events = POLLIN}};
  for (;;) {
    int wait_a = deliver(&a, b.tap), wait_b = deliver(&b, a.tap);
    poll(taps, 2, wait_a < 0 || (wait_b >= 0 && wait_b < wait_a) ? wait_b : wait_a);
    if (taps[0].revents) receive(&a);
    if (taps[1].revents) receive(&b);
  }
}
