// Converts between the fields of the wizard's Advanced panel and the saved `SetupChoices`.
import {
  setupChoices,
  swarmOptions,
  defaultVerifyImage,
  type SetupChoices,
} from '#shared/model/setup/setup.ts'
import { defaultPool, validatePools, splitPools } from './addressPools.ts'

export interface AdvancedForm {
  /** CIDR ranges, separated by commas or spaces. If empty, the default range is used. */
  readonly pools: string
  readonly subnetSize: string
  readonly dataPathPort: string
  readonly verify: boolean
  readonly verifyImage: string
}

export type AdvancedErrors = Readonly<Partial<Record<keyof AdvancedForm, string>>>

export const toAdvancedForm = ({ options, verifyImage }: SetupChoices): AdvancedForm => ({
  pools: options.addressPools.join(', '),
  subnetSize: String(options.subnetSize),
  dataPathPort: String(options.dataPathPort),
  verify: verifyImage !== null,
  verifyImage: verifyImage ?? defaultVerifyImage,
})

type ParseResult =
  | { readonly choices: Pick<SetupChoices, 'options' | 'verifyImage'> }
  | { readonly errors: AdvancedErrors }

/** Options that the form does not include keep their current values. */
export function parseAdvancedForm(form: AdvancedForm, current: SetupChoices): ParseResult {
  const options = swarmOptions.safeParse({
    ...current.options,
    addressPools: splitPools(form.pools),
    subnetSize: parseInteger(form.subnetSize),
    dataPathPort: parseInteger(form.dataPathPort),
  })
  const image = setupChoices.shape.verifyImage.safeParse(form.verify ? form.verifyImage : null)
  const errors: Partial<Record<keyof AdvancedForm, string>> = {}
  for (const { path, message } of options.error?.issues ?? []) {
    const field = path[0] === 'addressPools' ? 'pools' : path[0]
    if (field === 'pools' || field === 'subnetSize' || field === 'dataPathPort') errors[field] ??= message
  }
  if (!image.success) errors.verifyImage = image.error.issues[0]?.message ?? 'Enter an image.'
  errors.pools ??= validatePools(form.pools, Number(form.subnetSize)) ?? undefined
  if (errors.pools === undefined) delete errors.pools
  if (!options.success || !image.success || Object.keys(errors).length > 0) return { errors }
  return { choices: { options: options.data, verifyImage: image.data } }
}

const parseInteger = (text: string): number => (/^\d+$/.test(text.trim()) ? Number(text.trim()) : Number.NaN)

/** The summary shown on the collapsed panel. */
export function summarizeAdvanced({ options, verifyImage }: SetupChoices, kind: 'new' | 'join'): string {
  const test = verifyImage === null ? 'network not tested' : `network test with ${verifyImage}`
  if (kind === 'join') return test
  const { addressPools, dataPathPort, autolock } = options
  const pools = addressPools.length === 0 ? defaultPool : addressPools.join(', ')
  return `Overlay addresses ${pools} · data port ${dataPathPort} · autolock ${autolock ? 'on' : 'off'} · ${test}`
}
