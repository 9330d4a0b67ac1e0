// Turns the rotation of a certificate into a renewal, which also rotates its key, and refuses a rotation that
// would leave a service with a mismatched pair. The values show what belongs together, not the names.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { canUseResource, ownersOf } from '#shared/access/stackScope.ts'
import type { ObjectData } from '#shared/actions/secrets.ts'
import { AppError } from '#shared/errors.ts'
import { ACCEPT_OUTAGE } from '#shared/fix.ts'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import {
  checkDates,
  MAX_PEM_LENGTH,
  parseCertificate,
  readCertificate,
  readKey,
  type Certificate,
} from '#core/certificates/parseCertificate.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { inspectPem, listSecretsAndConfigs, readPemFiles, readSecrets, type PemFile } from './pemFiles.ts'
import { getOriginalName, planRotation, type RotateAction, type RotationPlan } from './rotationPlan.ts'
import { toObjectBytes } from './secretOrConfigValue.ts'

/** Marks the versions that a renewal created, so that a switch between other versions needs to read nothing. */
export const RENEWED_LABEL = 'swarmdeck.renewed'
const KEY_PATTERN = /-BEGIN (RSA |EC |ENCRYPTED )?PRIVATE KEY-/

export interface Renewal {
  readonly previous: Certificate
  readonly next: Certificate
  /** Returns the value for the certificate's plan, or for a key's. */
  readonly readValue: (plan: RotationPlan) => Promise<ObjectData>
}

export interface Rotation {
  readonly plan: RotationPlan
  readonly renewal?: Renewal
  readonly warning?: string
}

export async function planRenewal(action: RotateAction, context: ActionContext): Promise<Rotation> {
  const kind = action.kind === 'secret.rotate' ? 'secret' : 'config'
  const plan = planRotation(action, await listObjects(context.engine, kind, context.signal))
  const value = 'text' in action.data ? toObjectBytes(kind, action.data) : null
  const isRequested = value !== null && action.key !== undefined
  const input = value && classifyValue(value)
  const isCertificate = value === null ? wasRenewed(plan) : isRequested || input === 'certificate'
  if ((!isCertificate && input !== 'maybe') || context.tools.mayReadSecrets?.() === false) return { plan }

  const all = await listSecretsAndConfigs(context)
  const serviceIds = new Set(plan.affected.map(({ id }) => id))
  const mounted = all.filter(({ users }) => users.some(({ serviceId }) => serviceIds.has(serviceId)))
  const files = await readPemFiles(mounted, context).catch((error: unknown) => {
    if (!(error instanceof AppError) || error.code !== 'operation.failed' || isRequested) throw error
    if (!isCertificate || action.acceptOutage === true) return error
    throw new AppError(error.code, `The certificate and its key cannot be compared. ${error.message}`, {
      hint: error.hint,
      fixes: [ACCEPT_OUTAGE],
    })
  })
  if (files instanceof AppError)
    return { plan, warning: `The value was not checked against a certificate or key. ${files.message}` }

  const current = files.filter(({ id }) => [...plan.kept, ...plan.pruned].some((old) => old.id === id))
  const [target] = await readPemFiles(plan.existing && current.length > 0 ? [plan.existing] : [], context)
  const previous = current.find(({ certificate }) => certificate)?.certificate
  if (!previous) {
    if (isRequested)
      throw invalid(
        'certificate',
        `No service uses ${plan.from.name} as a PEM certificate.`,
        'Rotate the secret or config that holds the current certificate.',
      )
    const served = files.filter((file) => current.some(({ publicKey }) => fits(publicKey, file.certificate)))
    const key = served.length > 0 && value && readKey(value, 'key')
    const broken = served.find(
      ({ certificate }) => !fits(key ? createPublicKey(key) : target?.publicKey, certificate),
    )
    if (broken === undefined) return { plan }
    throw invalid(
      'data',
      `This key does not match the certificate in ${broken.name}.`,
      `Rotate ${broken.name} instead, which replaces both.`,
    )
  }

  const holders = files.filter(({ publicKey }) =>
    current.some(({ certificate }) => fits(publicKey, certificate)),
  )
  const hasKey = Boolean(action.key?.trim()) || (value !== null && KEY_PATTERN.test(toAscii(value)))
  // Without a key, the services only trust this certificate, or read its key from a mount.
  if (holders.length === 0 && !isRequested && !(hasKey && kind === 'config')) {
    const next = value && inspectPem(value).certificate
    if (!next || fits(previous.leaf.publicKey, next)) return { plan }
    return {
      plan,
      warning: 'No secret holds this certificate’s key. A service that serves it also needs the new key.',
    }
  }
  const next = value === null ? target?.certificate : readCertificate(value)
  if (!next) throw invalid('data', `${plan.to} holds no certificate.`, 'Select another version.')
  if (value !== null) checkDates(next)
  const key = value !== null && hasKey ? parseCertificate({ certificate: value, key: action.key }).key : null
  const needsKey = current.some(({ certificate }) => certificate && !fits(certificate.leaf.publicKey, next))
  if (needsKey && value !== null && key === null)
    throw invalid('key', 'This certificate does not match the current key.', 'Add its new key.')
  if (needsKey && holders.length === 0)
    throw invalid(
      'key',
      'No secret holds the current key, so Swarmdeck cannot replace it.',
      'Mount the key as a secret first.',
    )
  const combined = holders.find((each) => current.includes(each))
  const stale = holders.filter((each) => !current.includes(each) && !fits(each.publicKey, next))
  const config = [combined, ...stale].find((each) => each?.kind === 'config')
  if (config && value !== null)
    throw invalid(
      'key',
      `The current key is in the config ${config.name}, which anyone with access can read.`,
      'Move the key to a secret first.',
    )
  const sharing = files.find(
    (each) => !current.includes(each) && stale.some(({ publicKey }) => fits(publicKey, each.certificate)),
  )
  if (sharing) throw sharedKeyError(`the certificate in ${sharing.name}`)

  const keys: RotationPlan[] = []
  for (const holder of new Map(stale.map((each) => [getOriginalName(each), each])).values())
    keys.push(await planKey(holder, action, next, all, context))
  const stranger = keys.flatMap(({ affected }) => affected).find(({ id }) => !serviceIds.has(id))
  if (stranger) throw sharedKeyError(stranger.name)
  const readValue = async ({ from }: RotationPlan): Promise<ObjectData> => {
    if (from !== plan.from) return { from: 'text', text: key ?? '' }
    if (!combined) return { from: 'text', text: next.chain }
    const kept =
      key ?? Buffer.from((await readSecrets([combined], context)).values.get(combined.id) ?? '', 'base64')
    return { from: 'text', text: next.chain + parseCertificate({ certificate: next.chain, key: kept }).key }
  }
  return { plan: { ...plan, keys }, renewal: { previous, next, readValue } }
}

/** If the certificate switches to an existing version, the key switches to the version that matches it. */
async function planKey(
  holder: PemFile,
  action: RotateAction,
  next: Certificate,
  all: readonly SwarmObject[],
  context: ActionContext,
): Promise<RotationPlan> {
  const secrets = all.filter(({ kind }) => kind === 'secret')
  const versions = secrets.filter((each) => getOriginalName(each) === getOriginalName(holder))
  const scope = context.tools.caller.access?.stacks
  if (
    scope &&
    !canUseResource(
      scope,
      versions.flatMap((each) => ownersOf(each, each.users)),
      'change',
    )
  )
    throw new AppError('access.denied', 'The key of this certificate belongs to another stack.')
  let { data } = action
  if (data.from === 'version') {
    const match = (await readPemFiles(versions, context)).find(({ publicKey }) => fits(publicKey, next))
    if (!match)
      throw invalid(
        'data',
        `No version of ${holder.base} holds the key of ${data.name}.`,
        'Enter the certificate and its key again.',
      )
    data = { from: 'version', name: match.name }
  }
  return planRotation({ kind: 'secret.rotate', secret: holder.name, data, keep: action.keep }, secrets)
}

const wasRenewed = ({ existing, kept, pruned }: RotationPlan): boolean =>
  existing !== null && [existing, ...kept, ...pruned].some(({ labels }) => RENEWED_LABEL in labels)

/** `maybe` stands for a key, and for a damaged or binary file. Any other value is rotated without a check. */
function classifyValue(value: Buffer): 'certificate' | 'maybe' | 'other' {
  const { certificate } = inspectPem(value)
  // A self-signed certificate often claims to be an authority, but has a host's name.
  if (certificate && (!certificate.leaf.ca || certificate.names.some((name) => /^\S+\.\S+$/.test(name))))
    return 'certificate'
  if (value.length > MAX_PEM_LENGTH) return 'other'
  const isUnreadable = !certificate && /^0[\x80\x82]|-BEGIN (CERTIFICATE|PKCS7)-/.test(toAscii(value))
  return isUnreadable || KEY_PATTERN.test(toAscii(value)) ? 'maybe' : 'other'
}

/** Also works for UTF-16. */
const toAscii = (value: Buffer): string => value.toString('latin1').replaceAll('\0', '')

const fits = (publicKey: KeyObject | null | undefined, certificate: Certificate | null): boolean =>
  certificate !== null && publicKey?.equals(certificate.leaf.publicKey) === true

const invalid = (field: string, message: string, hint: string): AppError =>
  new AppError('input.invalid', message, { field, hint })

const sharedKeyError = (user: string): AppError =>
  invalid(
    'key',
    `The current key is also used by ${user}.`,
    'Give it a separate secret first, or use a certificate for the same key.',
  )
