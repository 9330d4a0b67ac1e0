#!/bin/sh
# Usage: installPackages.sh PACKAGE...
# Installs Debian packages without starting their daemons, now or at the next boot. The tests start their own
# instances. Prints the name of each service that it disabled, and apt's output only if apt fails.
set -u
export DEBIAN_FRONTEND=noninteractive
root=${DPKG_ROOT:-}

# Another run would remove the policy while this one still needs it.
exec 9>"$root/run/swarmdeck-packages.lock"
flock 9

policy=$root/usr/sbin/policy-rc.d
mark="# Swarmdeck’s tests, while they install packages"
if [ ! -e "$policy" ]; then
  printf '#!/bin/sh\n%s\nexit 101\n' "$mark" >"$policy"
  chmod 755 "$policy"
fi

existing=$(ls "$root/lib/systemd/system" "$root/usr/lib/systemd/system" "$root/etc/systemd/system" "$root/etc/init.d" 2>/dev/null)
is_new() { ! printf '%s\n' "$existing" | grep -qxF -e "$1"; }
unit_links() { find "$root/etc/systemd/system" -type l 2>/dev/null; }
existing_links=$(unit_links)

apt() { apt-get -q -o DPkg::Lock::Timeout=300 "$@" 2>&1 9>&-; }
# If Docker was installed from another repository, --no-remove stops apt from replacing it with docker.io.
install() { apt install -y --no-install-recommends --no-remove "$@"; }
output=$(install "$@") || output=$(apt update; install "$@")
status=$?

# The policy does not prevent packages from enabling their units. They do so even if systemctl is not installed.
disabled=$(
  unit_links | grep -vxF -e "$existing_links" | while read -r link; do
    unit=$(basename "$(readlink "$link")")
    # A link to /dev/null masks a unit.
    if [ "$unit" != null ] && is_new "$unit"; then rm "$link" && echo "$unit"; fi
  done
  for link in "$root"/etc/rc2.d/S??*; do
    name=${link##*/S??}
    if [ -L "$link" ] && is_new "$name"; then update-rc.d "$name" disable >/dev/null 2>&1 && echo "$name.service"; fi
  done
)
if grep -qF "$mark" "$policy"; then rm "$policy"; fi

# Print last, because the caller may have exited, and a write would then end this script.
echo "$disabled" | sort -u
[ "$status" = 0 ] || printf '%s\n' "$output" >&2
exit "$status"
