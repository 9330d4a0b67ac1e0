// The ways forward from an error or a finding, as data. A hint says what to do in words that suit every interface.
// For each fix, the window adds a control, a command prints a flag, and the REST API names a field.
import { z } from 'zod'

/** The boolean fields that make an action continue despite a refusal. */
export const override = z.enum([
  'acceptDataLoss',
  'acceptOutage',
  'acceptDowntime',
  'acceptQuorumLoss',
  'allowEmpty',
  'allowOverlap',
  'force',
])
export type Override = z.infer<typeof override>

/** The settings of a deploy or a connection that can resolve a problem. */
export const fixOption = z.enum([
  'adopt',
  'buildCredentials',
  'buildNode',
  'domain',
  'email',
  'hostKey',
  'keepImages',
  'prune',
  'pull',
  'rebuild',
  'registryCredentials',
  'translate',
])
export type FixOption = z.infer<typeof fixOption>

export const fix = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('override'), field: override }),
  z.object({ kind: z.literal('option'), option: fixOption }),
  /** A stored choice of a project's translation. */
  z.object({ kind: z.literal('choice'), label: z.string(), id: z.string(), way: z.string() }),
  /** The action is validated when it runs. Its schema cannot be used here, because actions contain errors. */
  z.object({ kind: z.literal('action'), label: z.string(), action: z.looseObject({ kind: z.string() }) }),
  /** `node` is null for a command that runs on the computer that runs Swarmdeck. */
  z.object({ kind: z.literal('shell'), command: z.string(), node: z.string().nullable() }),
])
export type Fix = z.infer<typeof fix>

/** Spread it into a schema that has a hint. */
export const withFixes = { fixes: z.array(fix).optional() }

export const overrideFix = (field: Override): Fix => ({ kind: 'override', field })
export const optionFix = (option: FixOption): Fix => ({ kind: 'option', option })
