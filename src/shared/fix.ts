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
  'addressPassword',
  'adopt',
  'buildCredentials',
  'buildNode',
  'domain',
  'email',
  'hostKey',
  'keepEnv',
  'keepImages',
  'prune',
  'pull',
  'rebuild',
  'registryCredentials',
  'variable',
])
export type FixOption = z.infer<typeof fixOption>

export const fix = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('override'),
    field: override,
    label: z.string(),
    consequence: z.string().optional(),
  }),
  z.object({ kind: z.literal('option'), option: fixOption }),
  /** A stored choice of a project's translation. */
  z.object({
    kind: z.literal('choice'),
    label: z.string(),
    id: z.string(),
    way: z.string(),
    text: z.string().optional(),
  }),
  /** The action is validated when it runs. Its schema cannot be used here, because actions contain errors. */
  z.object({ kind: z.literal('action'), label: z.string(), action: z.looseObject({ kind: z.string() }) }),
  /** `node` is null for a command that runs on the computer that runs Swarmdeck. */
  z.object({ kind: z.literal('shell'), command: z.string(), node: z.string().nullable() }),
])
export type Fix = z.infer<typeof fix>
export type OverrideFix = Extract<Fix, { kind: 'override' }>
export type ChoiceFix = Extract<Fix, { kind: 'choice' }>
export type ActionFix = Extract<Fix, { kind: 'action' }>

/** Spread it into a schema that has a hint. */
export const withFixes = { fixes: z.array(fix).optional() }

export const overrideFix = (field: Override, label: string, consequence?: string): Fix => ({
  kind: 'override',
  field,
  label,
  ...(consequence && { consequence }),
})
export const ACCEPT_DATA_LOSS = overrideFix('acceptDataLoss', 'Accept the risk of data loss')
export const ACCEPT_OUTAGE = overrideFix('acceptOutage', 'Continue anyway')
export const optionFix = (option: FixOption): Fix => ({ kind: 'option', option })
