# A home connection between this computer and the lab. Sourced by lab.sh.
#   off:  this computer ─ up0 ─ br0 ─ hosts
#   on:   this computer ─ up0 ─ br1 ─ near ─ slow-link.c ─ far ─ br0 ─ hosts
LINK_ONE_WAY_MS=50
LINK_QUEUE_MS=100                                      # the usual size of a router's buffer: one round trip of data
LINK_DOWN_MBIT=50
LINK_UP_MBIT=10

slow_link() {
  [ -e "$LAB/settings" ] || fail "no lab in $LAB"
  case $1 in
    on) has_link || start_link ;;
    off) stop_link ;;
    bytes) has_link || fail "the link is off"; echo "$(delivered_bytes near) $(delivered_bytes far)" ;;
    *) fail "link takes on, off or bytes" ;;
  esac
}

has_link() { ip -n "$SWITCH" link show far >/dev/null 2>&1; }

start_link() {
  local tap
  command -v gcc >/dev/null || fail "the link needs gcc: apt-get install build-essential"
  gcc -O2 -Wall -o "$LAB/slow-link" "$HERE/slow-link.c"
  trap '[ $? = 0 ] || stop_link' EXIT
  ip -n "$SWITCH" link add br1 up type bridge
  for tap in near:br1 far:br0; do
    ip -n "$SWITCH" tuntap add "${tap%:*}" mode tap
    # The long queue prevents losses while slow-link waits for a CPU.
    ip -n "$SWITCH" link set "${tap%:*}" txqueuelen 10000 master "${tap#*:}" up
  done
  nsenter --net="/run/netns/$SWITCH" "$LAB/slow-link" $LINK_ONE_WAY_MS $LINK_QUEUE_MS near $LINK_UP_MBIT far $LINK_DOWN_MBIT \
    </dev/null >"$LAB/link.log" 2>&1 || fail "$(<"$LAB/link.log")"
  ip -n "$SWITCH" link set up0 master br1
}

stop_link() {
  local device
  for device in far near br1; do ip -n "$SWITCH" link del "$device" 2>/dev/null || true; done
  ip -n "$SWITCH" link set up0 master br0
}

# Prints the bytes that slow-link has written to TAP device $1, without the Ethernet headers.
delivered_bytes() { nsenter --net="/run/netns/$SWITCH" awk -v tap="$1:" '$1 == tap { printf "%.0f", $2 - 14 * $3 }' /proc/net/dev; }
