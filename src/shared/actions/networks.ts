import { z } from 'zod'
import { labels } from '../services/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { toStackResources } from '../access/stackScope.ts'
import { describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'
import { objectName, keyValueFlags } from './objectName.ts'

const onNetwork = labelsFor('network')

export const createNetwork = describeAction(
  z.object({
    kind: z.literal('network.create'),
    name: objectName,
    encrypted: z.boolean().default(false),
    attachable: z.boolean().default(false),
    internal: z.boolean().default(false),
    /** If true, creates the ingress network, which carries the routing mesh. A swarm has at most one. */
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
    labels: ({ name }) => onNetwork(name, `Creating ${name}`, 'create the network'),
    commands: (action) => [
      shellLine([
        'docker',
        'network',
        'create',
        '--driver',
        action.driver,
        ...(action.encrypted ? ['--opt', 'encrypted'] : []),
        ...keyValueFlags('--opt', action.options),
        ...(action.attachable ? ['--attachable'] : []),
        ...(action.internal ? ['--internal'] : []),
        ...(action.ingress ? ['--ingress'] : []),
        ...action.subnets.flatMap(({ subnet, gateway, ipRange }) => [
          '--subnet',
          subnet,
          ...(gateway ? ['--gateway', gateway] : []),
          ...(ipRange ? ['--ip-range', ipRange] : []),
        ]),
        ...keyValueFlags('--label', action.labels),
        action.name,
      ]),
    ],
  },
)

export const removeNetwork = describeAction(
  z.object({ kind: z.literal('network.remove'), network: reference }),
  {
    resources: ({ network }) => toStackResources('network', network),
    verb: () => 'Remove',
    labels: ({ network }) => onNetwork(network, `Removing ${network}`, 'remove the network'),
    commands: ({ network }) => [shellLine(['docker', 'network', 'rm', network])],
  },
)

export const networkDescriptions = [createNetwork, removeNetwork] as const
