// `npm run lab`: runs a real three-node swarm on this computer for trying out Swarmdeck, until Ctrl-C.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { installMissing } from './debianPackages.ts'
import { type RunningLab, startLab, whyNoLab } from './labControl.ts'
import { stopAll } from '../processes.ts'

let lab: RunningLab | undefined
const shutDown = (code: number): never => {
  stopAll()
  lab?.down()
  process.exit(code)
}
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => shutDown(0))

const installError = await installMissing()
const noLabReason = await whyNoLab()
if (noLabReason !== null) {
  process.stderr.write(
    `Cannot run a lab on this computer: ${noLabReason}${installError === null ? '' : ` (${installError})`}.\n`,
  )
  process.exit(1)
}
try {
  lab = await startLab({ name: 'mylab', range: 100 })
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n`)
  shutDown(1)
}
if (lab !== undefined) process.stdout.write(formatInstructions(lab))
// This timer keeps the process alive until it receives a signal.
setInterval(() => undefined, 1 << 30)

function formatInstructions({ folder, net }: RunningLab): string {
  const key = spawnSync('ssh-keygen', ['-lf', join(folder, 'node1', 'host_key.pub')], { encoding: 'utf8' })
  return `A three-node swarm is running: node1 (manager) ${net}.11, node2 ${net}.12, node3 ${net}.13

Add this connection in Swarmdeck:
  host         ${net}.11
  port         22   (2222 refuses forwarding, to test the slower fallback)
  user         root
  key          ${join(folder, 'id_ed25519')}
  fingerprint  ${key.stdout.split(' ')[1] ?? 'unknown'}
  or user ops with the password swarm

Images to run   registry.lab:5000/web:1.0, web:2.0, crash:1.0, sick:1.0, chatty:1.0
On a host       LAB=${folder} e2e/lab/lab.sh exec node1 docker node ls

Press Ctrl-C to stop and remove the lab.
`
}
