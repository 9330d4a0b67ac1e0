// REST: machines over SSH into the swarm of a connection, as the set-up does it, in one request.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Setup, SetupMachine } from '../../../shared/model/setup.ts'
import { parseTarget } from '../../../shared/network/sshAddress.ts'
import { outcomeOf, patienceOf } from './ended.ts'
import { checked, chosenConnection, data, type RestRequest, type Route } from './route.ts'
import { pause } from '../../../shared/util/pause.ts'

const everyMs = 500
const usualSeconds = 600

const address = z
  .string()
  .transform(parseTarget)
  .superRefine((read, context) => {
    if (typeof read === 'string') context.addIssue({ code: 'custom', message: read })
  })
const body = z.object({
  /** As in `root@10.0.0.4`; what is left out of a login is as the connection's. */
  machines: z.array(address).min(1, 'Name a machine.').max(200),
  role: z.enum(['worker', 'manager']).default('worker'),
  /** Run the repairs that the answer to `dryRun` names, as installing Docker. */
  repair: z.boolean().default(false),
  dryRun: z.boolean().default(false),
})

/** Once every machine was looked at. */
async function looked({ client, signal }: RestRequest, id: string): Promise<Setup> {
  await client.setup.check({ id }, { signal })
  for (;;) {
    const setup = await client.setup.get({ id }, { signal })
    if (setup.notReady?.details?.['isChecking'] !== true) return setup
    await pause(everyMs, signal)
    signal.throwIfAborted()
  }
}

async function addMachines(request: RestRequest): Promise<unknown> {
  const { client, signal } = request
  const { machines, role, repair, dryRun } = checked(body, request.body)
  const patience = patienceOf(request, usualSeconds)
  const { id, choices } = await client.setup.create(
    { connectionId: await chosenConnection(request) },
    { signal },
  )
  let isKept = false
  try {
    const { shared } = choices
    const list = machines.flatMap((read, index): SetupMachine[] => {
      if (typeof read === 'string') return []
      const { host, user, port } = read
      const socket = '/var/run/docker.sock'
      const endpoint = {
        kind: 'ssh',
        ...shared,
        host,
        user: user ?? shared.user,
        port: port ?? shared.port,
        socket,
      } as const
      return [{ id: `m${index + 1}`, way: { kind: 'own', endpoint } }]
    })
    const plans = Object.fromEntries(list.map((machine) => [machine.id, { role, advertise: null }]))
    await client.setup.change({ id, choices: { machines: list, plans } }, { signal })
    let setup = await looked(request, id)
    if (!repair) {
      const repairs = Object.fromEntries(setup.repairs.map((each) => [each.id, false]))
      setup = await client.setup.change({ id, choices: { repairs } }, { signal })
    }
    const { steps, repairs, notReady } = setup
    if (dryRun) return { steps, repairs, notReady }
    if (notReady !== null) throw AppError.fromData(notReady)
    const begun = await client.setup.run({ id }, { signal })
    isKept = true
    return await outcomeOf(request, begun, patience)
  } finally {
    if (!isKept) await client.setup.remove({ id }).catch(() => {})
  }
}

export const machineRoutes: readonly Route[] = [
  { method: 'POST', path: '/api/swarm/machines', run: async (request) => data(await addMachines(request)) },
]
