// `npm run test:all -- --vm`: runs the tests that need NFS or IPVS on a swarm in a virtual machine (e2e/lab/vm-lab.sh).
// The disk image is built once. The VM boots in one to three minutes, and always shuts down when this process exits.
//   npm run test:all -- --vm restore         runs only the files whose path contains "restore"
//   LAB_SYSTEM=local npm run test:all -- --vm   uses Engine 20.10 instead of Debian's newest (sid)
import { mkdirSync } from 'node:fs'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { installMissing, vmPackages } from '../lab/debianPackages.ts'
import { root } from '../nodeVersion.mjs'
import { run, stopAll } from '../processes.ts'
import { formatSummary } from './testReports.ts'
import { vitest } from './testRunners.ts'

const script = join(root, 'e2e', 'lab', 'vm-lab.sh')
const folder = process.env['VM'] ?? '/var/tmp/swarmdeck-vm'
const net = process.env['VM_NET'] ?? '10.76.0'
const system = process.env['LAB_SYSTEM'] ?? 'sid'
const env = { ...process.env, LAB_SYSTEM: system, VM: folder, VM_NET: net, VM_OWNER: String(process.pid) }
const MINUTE_MS = 60_000

let isVmRunning = false
process.on('exit', () => {
  stopAll()
  if (isVmRunning) spawnSync(script, ['down'], { env, stdio: 'ignore', timeout: MINUTE_MS })
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))

const vm = async (command: string, timeoutMs: number, ...args: string[]): Promise<void> => {
  const { code, output } = await run(script, [command, ...args], { env, timeout: timeoutMs })
  if (code === 0) return
  process.stderr.write(`${output.trim()}\n`)
  process.exit(1)
}

mkdirSync(join(root, 'test-results', 'reports'), { recursive: true })
await installMissing(vmPackages)
await vm('check', MINUTE_MS)
process.stdout.write(
  `Starting the virtual machine with ${system} nodes (the first run builds its disk image)\n`,
)
await vm('up', 30 * MINUTE_MS)
// Set this only after `up` succeeds, so that cleanup never shuts down a VM that another run owns.
isVmRunning = true
await vm('exec', 5 * MINUTE_MS, 'lab.sh', 'swarm')
const { counts } = await vitest(`vm-${system}`, ['vm'], {
  env: { SWARMDECK_VM: folder, SWARMDECK_VM_ADDRESS: `${net}.2` },
  files: process.argv.slice(2),
  show: true,
})
if (counts.failed > 0 || counts.passed === 0) process.exitCode = 1
process.stdout.write(`${formatSummary(counts)}\n`)
