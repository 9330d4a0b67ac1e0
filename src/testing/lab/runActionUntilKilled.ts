// The child process that `killDuringStep` starts. Its JSON argument names an action and a step. It starts the
// action, prints a line once that step is running, and then waits to be killed.
import { join } from 'node:path'
import { z } from 'zod'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import { action } from '#shared/actions/index.ts'
import { startLabInstance } from './isolatedLabApp.ts'

const options = z
  .object({
    data: z.string(),
    folder: z.string(),
    address: z.string(),
    hostKey: z.string(),
    action,
    /** The zero-based index of the step to wait for. */
    step: z.number().int(),
  })
  .parse(JSON.parse(process.argv[2] ?? ''))
const { data, folder, address, hostKey, action: wanted, step } = options
const ssh = {
  kind: 'ssh',
  host: address,
  port: 22,
  user: 'root',
  auth: { kind: 'key', path: join(folder, 'id_ed25519') },
  hostKey,
  jump: [],
  socket: '/var/run/docker.sock',
} satisfies ReturnType<FreshLab['ssh']>
const lab = { folder, address: () => address, ssh: () => ssh, lab: async () => 'node1' }
const swarmdeck = await startLabInstance(lab, data)
const connection = await swarmdeck.connect('node1')
const started = await swarmdeck.run(connection, wanted)
await swarmdeck.until(started, ({ steps }) => steps[step]?.state === 'running')
process.stdout.write('there\n')
setInterval(() => {}, 1000)
