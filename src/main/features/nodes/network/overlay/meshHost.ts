// Runs the parts of the routing mesh test that need a shell on the node. None of them needs root.
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { lxcCheckScript, parseLxcMode, type LxcMode } from '#core/hosts/lxcCheck.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { ipvsCheckScript } from '#core/nodeConnections/readSystemDetails.ts'

const SCRIPT_TIMEOUT_MS = 20_000

export interface MeshHost {
  /** False if the kernel has IPVS or if that is unknown. */
  readonly lacksIpvs: boolean
  readonly lxc: LxcMode | null
  readonly listeningPorts: readonly number[]
}

export const meshHostScript = String.raw`${ipvsCheckScript}
${lxcCheckScript}
sed -n 's/^ *[0-9]*: [0-9A-F]*:\([0-9A-F]*\) [0-9A-F:]* 0A .*/listening \1/p' /proc/net/tcp /proc/net/tcp6 2>/dev/null`

/** Never rejects. The output is empty if the node has no shell or does not respond. */
async function runScript(getHost: () => Promise<Host>, script: string, signal: AbortSignal): Promise<string> {
  const deadline = withTimeout(signal, SCRIPT_TIMEOUT_MS)
  try {
    const host = await waitAtMost(getHost(), SCRIPT_TIMEOUT_MS, deadline)
    const shell = await host?.shell(deadline)
    return (await shell?.run(script, { signal: deadline }))?.stdout ?? ''
  } catch {
    return ''
  }
}

export async function readMeshHost(getHost: () => Promise<Host>, signal: AbortSignal): Promise<MeshHost> {
  const output = await runScript(getHost, meshHostScript, signal)
  const lines = new ScriptLines(output)
  return {
    lacksIpvs: /^ipvs:no$/m.test(output),
    lxc: parseLxcMode(lines),
    listeningPorts: lines.all('listening').map((hex) => parseInt(hex, 16)),
  }
}

/** Requests the test page from a published port on the node's loopback address. Needs Bash. */
export async function fetchOnHost(
  getHost: () => Promise<Host>,
  port: number,
  signal: AbortSignal,
): Promise<'works' | 'fails' | 'untested'> {
  const script = String.raw`command -v bash >/dev/null && command -v timeout >/dev/null || exit 0
if timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/${port} && printf "GET /small.html HTTP/1.0\r\n\r\n" >&3 && cat <&3' 2>/dev/null | grep -q swarmdeck
then echo works; else echo fails; fi`
  const output = (await runScript(getHost, script, signal)).trim()
  return output === 'works' || output === 'fails' ? output : 'untested'
}
