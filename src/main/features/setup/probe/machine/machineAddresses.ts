// The addresses that others may reach a machine at, read by themselves: for forms that ask which one to advertise.
import { AppError } from '../../../../../shared/errors.ts'
import type { Host } from '../../../../core/hosts/host.ts'
import { parseMachine } from './parseMachine.ts'

/** The part of machineScript that concerns addresses. */
const addressScript = String.raw`
LC_ALL=C; export LC_ALL
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; export PATH
exec 2>/dev/null
each() { while IFS= read -r line || [ -n "$line" ]; do printf '%s %s\n' "$1" "$line"; done; }
ip -o addr show | each addr
grep -i '^[^[:space:]]*[[:space:]]*00000000[[:space:]]' /proc/net/route | each route
grep '^00000000000000000000000000000000 00 ' /proc/net/ipv6_route | grep -v ' lo$' | each route6
exit 0
`

/** The likeliest first; none where there is no shell to ask. Errors: `ssh.*`, `link.lost`. */
export async function machineAddresses(host: Pick<Host, 'shell'>, signal: AbortSignal): Promise<string[]> {
  try {
    const shell = await host.shell(signal)
    const { stdout } = await shell.run(addressScript, { signal })
    return parseMachine(stdout).facts.addresses.map(({ address }) => address)
  } catch (error) {
    if (error instanceof AppError && error.code === 'host.noShell') return []
    throw error
  }
}
