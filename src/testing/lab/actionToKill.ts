// For lab tests: a program of its own that begins an action and is killed in the middle of it. Its argument is JSON: the data
// folder, the lab as far as it is needed, the action, and which of its steps is the middle. It prints a line when it is there.
import { join } from 'node:path'
import { z } from 'zod'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import { action } from '../../shared/actions/index.ts'
import { openLabProgram } from './raftApp.ts'

const given = z
  .object({
    data: z.string(),
    folder: z.string(),
    address: z.string(),
    hostKey: z.string(),
    action,
    /** Counted from 0. */
    step: z.number().int(),
  })
  .parse(JSON.parse(process.argv[2] ?? ''))
const { data, folder, address, hostKey, action: wanted, step } = given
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
const program = await openLabProgram(lab, data)
const connection = await program.connect('node1')
const begun = await program.run(connection, wanted)
await program.until(begun, ({ steps }) => steps[step]?.state === 'running')
process.stdout.write('there\n')
setInterval(() => {}, 1000)
