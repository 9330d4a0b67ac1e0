import { z } from 'zod'
import { labels } from '../model/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { parts } from '../access/stackParts.ts'
import { describeAction, on, reference } from './describe.ts'
import { objectName, pairs } from './objectName.ts'

const onNetwork = on('network')

export const createNetwork = describeAction(
  z.object({
    kind: z.literal('network.create'),
    name: objectName,
    encrypted: z.boolean().default(false),
    attachable: z.boolean().default(false),
    internal: z.boolean().default(false),
    /** The routing mesh network. A swarm has at most one. */
    ingress: z.boolean().default(false),
    subnets: z
      .array(
        z.object({
          subnet: z.string().trim().min(1),
          gateway: z.string().trim().optional(),
          ipRange: z.string().trim().optional(),
        }),
      )
      .max(16)
      .default([]),
    labels: labels.default({}),
    driver: z.string().trim().min(1).default('overlay'),
    options: z.record(z.string(), z.string()).default({}),
  }),
  {
    verb: () => 'Create',
    words: ({ name }) => onNetwork(name, `Creating ${name}`, 'create the network'),
    commands: (wish) => [
      shellLine([
        'docker',
        'network',
        'create',
        '--driver',
        wish.driver,
        ...(wish.encrypted ? ['--opt', 'encrypted'] : []),
        ...pairs('--opt', wish.options),
        ...(wish.attachable ? ['--attachable'] : []),
        ...(wish.internal ? ['--internal'] : []),
        ...(wish.ingress ? ['--ingress'] : []),
        ...wish.subnets.flatMap(({ subnet, gateway, ipRange }) => [
          '--subnet',
          subnet,
          ...(gateway ? ['--gateway', gateway] : []),
          ...(ipRange ? ['--ip-range', ipRange] : []),
        ]),
        ...pairs('--label', wish.labels),
        wish.name,
      ]),
    ],
  },
)

export const removeNetwork = describeAction(
  z.object({ kind: z.literal('network.remove'), network: reference }),
  {
    parts: ({ network }) => parts('network', network),
    verb: () => 'Remove',
    words: ({ network }) => onNetwork(network, `Removing ${network}`, 'remove the network'),
    commands: ({ network }) => [shellLine(['docker', 'network', 'rm', network])],
  },
)
