// How a machine stops and starts its engine. Pure: the commands only.
import { assertNever } from '../../../../shared/errors.ts'
import { shellLine } from '../../../../shared/text/shellQuote.ts'

/** `units`: the engine's own first, then the sockets that would start it again at the first request. */
export type EngineService =
  | { readonly kind: 'systemd'; readonly units: readonly string[] }
  | { readonly kind: 'openrc' }
  | { readonly kind: 'sysv' }
  | { readonly kind: 'initd' }

/** What is typed on most machines. */
export const usualService: EngineService = { kind: 'systemd', units: ['docker.service', 'docker.socket'] }

/** One command; as root. */
export function serviceCommand(service: EngineService, verb: 'stop' | 'start'): string {
  switch (service.kind) {
    case 'systemd':
      // Sockets first, so that nothing asked in between starts the engine again.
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

/** Prints the end of the engine's log; as root. */
export function logCommand(service: EngineService, lines: number): string {
  if (service.kind !== 'systemd') return `tail -n ${lines} /var/log/docker.log`
  const [unit = 'docker.service'] = service.units
  return shellLine(['journalctl', '-u', unit, '-n', String(lines), '--no-pager', '-o', 'cat'])
}
