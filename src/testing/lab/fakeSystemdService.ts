// The test servers have no systemd, so these shell scripts simulate Swarmdeck's systemd service.

/**
 * Writes the service's files and starts its process.
 * @param program the path of the server's entry point
 */
export const startService = (program: string): string => `
set -e
mkdir -p /var/lib/swarmdeck /etc/systemd/system ~/.ssh
printf 'User=root\\nExecStart=swarmdeck serve --port 7781 --data x\\n' >/etc/systemd/system/swarmdeck.service
[ -e ~/.ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
cd /var/lib/swarmdeck
: >log
setsid ${process.execPath} ${program} --port 7781 --data data --key-file key --token-file token >log 2>&1 </dev/null &
echo $! >pid
for i in $(seq 300); do grep -q ready log && exit 0; sleep 0.3; done
cat log; exit 1`

export const killService =
  '[ ! -e /var/lib/swarmdeck/pid ] || kill -9 $(cat /var/lib/swarmdeck/pid); rm -f /var/lib/swarmdeck/pid'

export const removeService = `${killService}; rm -rf /var/lib/swarmdeck /etc/systemd/system/swarmdeck.service`
