// Commands that start, stop and reload the Docker service under each init system.
import { assertNever } from '#shared/errors.ts'
import type { MachineFacts } from '#shared/model/setup/setup.ts'

export interface ServiceCommands {
  readonly start: readonly string[]
  /** Set if `start` cannot make Docker start at boot. */
  readonly restartWarning?: string | undefined
  readonly stop: readonly string[]
  /** Reloads /etc/docker/daemon.json without stopping containers. */
  readonly reload: readonly string[]
}

/** With some init systems, the start command returns before Docker is ready to accept requests. */
const waitForDocker = `timeout 30 sh -c 'until docker info >/dev/null 2>&1; do sleep 1; done'`
const sendSighup = 'kill -HUP "$(pidof dockerd | cut -d" " -f1)"'

export type InitSystem = 'systemd' | 'openrc' | 'other'

export const detectInitSystem = ({ tools }: Pick<MachineFacts, 'tools'>): InitSystem =>
  tools.includes('systemd') ? 'systemd' : tools.includes('openrc') ? 'openrc' : 'other'

/** Falls back to `service`, which almost every init system supports. */
export function getDockerServiceCommands(facts: Pick<MachineFacts, 'tools'>, snap = false): ServiceCommands {
  if (snap) return { start: ['snap start --enable docker'], stop: ['snap stop docker'], reload: [sendSighup] }
  const init = detectInitSystem(facts)
  switch (init) {
    case 'systemd':
      return {
        start: ['systemctl enable --now docker'],
        stop: ['systemctl stop docker.socket docker.service'],
        reload: ['systemctl reload docker'],
      }
    case 'openrc':
      return {
        start: ['rc-update add docker default', 'rc-service docker start', waitForDocker],
        stop: ['rc-service docker stop'],
        reload: [sendSighup],
      }
    case 'other':
      return {
        start: [
          ...(facts.tools.includes('apt-get') ? ['update-rc.d docker defaults'] : []),
          'service docker status >/dev/null 2>&1 || service docker start',
          waitForDocker,
        ],
        restartWarning: facts.tools.includes('apt-get')
          ? undefined
          : 'Docker may not start after a restart. Enable its service in the server’s init system',
        stop: ['service docker stop'],
        reload: [sendSighup],
      }
    default:
      return assertNever(init)
  }
}
