// A sandboxed server on which the Swarmdeck service is installed.
import { once } from 'node:events'
import net from 'node:net'
import { onTestFinished } from 'vitest'
import type { Host } from '#core/hosts/host.ts'
import { DATA_DIR, INSTALL_DIR, SERVE_OPTIONS, STATE_DIR, UNIT_FILE } from '#core/platform/servicePaths.ts'
import { AppError } from '#shared/errors.ts'
import { createSandboxHost } from '../docker/sandboxHost.ts'
import { startTestHost, token } from '../server/webHostFixture.ts'

export const SERVICE_KEY = `ssh-ed25519 ${'A'.repeat(68)} swarmdeck`
export const SERVICE_UNIT = `User=swarmdeck\nExecStart=node cli.js serve --port 7780 ${SERVE_OPTIONS}\n`

const programs = {
  uname: 'case $1 in -n) echo server ;; -s) echo Linux ;; -m) echo x86_64 ;; *) refuse ;; esac',
  getconf: 'echo glibc 2.36',
  df: 'echo /dev/sda1 9000000 100 8000000 1% /',
  mountpoint: 'exit 32',
  getent: `[ -n "$2" ] || echo root:x:0:0::/root:/bin/sh; echo swarmdeck:x:999:999::${STATE_DIR}:/bin/false`,
  systemctl: `case $* in
    is-active*) exit 3 ;;
    'stop swarmdeck' | 'disable --quiet --now swarmdeck') rm -f /run/active ;;
    'start swarmdeck') [ -e ${UNIT_FILE} ] && true >/run/active ;;
    daemon-reload) ;;
    *) refuse ;;
  esac`,
  chown: '',
  userdel: '',
  useradd: 'refuse',
  runuser: 'refuse',
  'ssh-keygen': 'refuse',
  'systemd-run': 'refuse',
}

/** @param handlers the methods of the running service. Without them, its port is closed. */
export async function createInstalledServer(handlers?: object) {
  const sandbox = createSandboxHost(programs)
  sandbox.write({
    '/run/systemd/system/': '',
    '/run/active': '',
    [UNIT_FILE]: SERVICE_UNIT,
    [`${INSTALL_DIR}/`]: '',
    [`${DATA_DIR}/swarmdeck.db`]: 'database',
    [`${DATA_DIR}/swarmdeck.db-wal`]: 'recent changes',
    [`${STATE_DIR}/key`]: Buffer.alloc(32).toString('base64'),
    [`${STATE_DIR}/token`]: token,
    [`${STATE_DIR}/.ssh/id_ed25519`]: 'private',
    [`${STATE_DIR}/.ssh/id_ed25519.pub`]: `${SERVICE_KEY}\n`,
  })
  const service = handlers && (await startTestHost(handlers))
  onTestFinished(() => service?.close())
  const connect: NonNullable<Host['connect']> = async () => {
    if (service === undefined) throw new AppError('port.closed', 'Nothing is listening.')
    const socket = net.connect(service.port, '127.0.0.1')
    await once(socket, 'connect')
    return socket
  }
  return Object.assign(sandbox, { connect })
}
