// Commands that stop and start Docker under each init system.
import { assertNever } from '#shared/errors.ts'
import { shellLine } from '#shared/text/shellQuote.ts'

/** With systemd, `units` lists Docker's service, followed by the socket units that start Docker on demand. */
export type EngineService =
  | { readonly kind: 'systemd'; readonly units: readonly string[] }
  | { readonly kind: 'openrc' }
  | { readonly kind: 'sysv' }
  | { readonly kind: 'initd' }

export const defaultService: EngineService = { kind: 'systemd', units: ['docker.service', 'docker.socket'] }

/** The command must run as root. */
export function serviceCommand(service: EngineService, verb: 'stop' | 'start'): string {
  switch (service.kind) {
    case 'systemd':
      // Stop the sockets first, so that an incoming request cannot restart Docker.
      return shellLine(['systemctl', verb, ...[...service.units].reverse()])
    case 'openrc':
      return `rc-service docker ${verb}`
    case 'sysv':
      return `service docker ${verb}`
    case 'initd':
      return `/etc/init.d/docker ${verb}`
    default:
      return assertNever(service)
  }
}

/** Docker's systemd unit refuses a fourth start within a minute, even if the earlier starts succeeded. */
export const resetStartLimitCommand = (service: EngineService): string =>
  service.kind === 'systemd' ? shellLine(['systemctl', 'reset-failed', ...service.units]) : ':'

/** Prints the end of the Docker log. Must run as root. */
export function logCommand(service: EngineService, lines: number): string {
  if (service.kind !== 'systemd') return `tail -n ${lines} /var/log/docker.log`
  const [unit = 'docker.service'] = service.units
  return shellLine(['journalctl', '-u', unit, '-n', String(lines), '--no-pager', '-o', 'cat'])
}
