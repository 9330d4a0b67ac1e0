// The values of the destination fields, and their conversion to a destination that can be saved.
import type { AppErrorData } from '#shared/errors.ts'
import {
  backupLocation,
  destinationDraft,
  INCREMENTAL_NEEDS_PASSPHRASE,
  type BackupLocation,
} from '#shared/model/data/backupDestination.ts'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { isLoopbackHost, isLoopbackUrl } from '#shared/util/loopback.ts'
import type { FieldErrors, Validated } from '#ui/form/validation.ts'
import {
  emptyForm,
  expandForm,
  fieldOf,
  toConnectionForm,
  validateConnectionForm,
  type ConnectionForm,
} from '../connections/connectionForm.ts'

export type Draft = ReturnType<typeof destinationDraft.parse>

export interface DestinationValues {
  readonly kind: BackupLocation['kind']
  /** The user's choice. It applies only if the cluster has an always-on host. */
  readonly side: 'host' | 'local'
  readonly name: string
  readonly path: string
  readonly ssh: ConnectionForm
  readonly url: string
  readonly region: string
  readonly bucket: string
  readonly folder: string
  readonly accessKey: string
  readonly secretKey: string
  /** Null until the user changes the checkbox. */
  readonly incremental: boolean | null
  readonly encrypts: boolean
  readonly passphrase: string
  readonly repeatedPassphrase: string
}

/** The options of `useFormState` that all forms with destination fields share. */
export const destinationFormOptions = {
  showErrors: 'onSubmit',
  normalize: (values: DestinationValues): DestinationValues => ({ ...values, ssh: expandForm(values.ssh) }),
  toFieldErrors: ({ code, field, message, hint }: AppErrorData): FieldErrors | null =>
    field === undefined
      ? null
      : { [toFormField(field)]: code === 'input.invalid' ? `${message} ${hint}` : message },
} as const

export function toFormValues(destination: DestinationState | null): DestinationValues {
  const location = destination?.place
  const s3 = location?.kind === 's3' ? location : null
  return {
    kind: location?.kind ?? 'folder',
    side: destination !== null && destination.host === undefined ? 'local' : 'host',
    name: destination?.name ?? '',
    path: location === undefined || location.kind === 's3' ? '' : location.path,
    ssh:
      location?.kind === 'ssh'
        ? toConnectionForm({
            name: 'destination',
            readOnly: false,
            endpoint: location.endpoint,
            savedSecrets: destination?.savedSecrets,
          })
        : emptyForm(),
    url: s3?.url ?? '',
    region: s3?.region ?? 'us-east-1',
    bucket: s3?.bucket ?? '',
    folder: s3?.folder ?? '',
    accessKey: s3?.accessKey ?? '',
    secretKey: '',
    incremental: destination === null ? null : destination.incremental === true,
    encrypts: false,
    passphrase: '',
    repeatedPassphrase: '',
  }
}

/**
 * Incremental backups are preselected only for a new location that the nodes may be able to reach.
 * @param saved the destinations that the form updates if their location matches
 */
export function isIncremental(values: DestinationValues, saved: readonly DestinationState[] = []): boolean {
  if (values.kind !== 's3') return false
  const place = backupLocation.safeParse({ ...values, accessKey: 'any' }).data
  const same = place && findAtLocation(place, saved)
  return values.incremental ?? (same ? same.incremental === true : !isLoopbackUrl(values.url))
}

interface ValidateOptions {
  /** The destination that the form edits. */
  readonly destination?: DestinationState | null
  readonly isForRestore?: boolean
  /** See `isIncremental`. */
  readonly saved?: readonly DestinationState[]
}

/** Without a backup to decrypt, only a second entry can reveal a typo in a passphrase that is entered again. */
export const isPassphraseUnverifiable = (destination: DestinationState | null): boolean =>
  destination?.lacksPassphrase === true && destination.copies === 0

export function validateValues(
  formValues: DestinationValues,
  { destination = null, isForRestore = false, saved }: ValidateOptions,
): Validated<Draft> {
  const { kind, name, path, url, region, bucket, folder, accessKey, secretKey, passphrase } = formValues
  const previousEndpoint = destination?.place.kind === 'ssh' ? destination.place.endpoint : undefined
  const ssh =
    kind === 'ssh'
      ? validateConnectionForm({ ...formValues.ssh, name: 'destination' }, previousEndpoint)
      : null
  const location =
    kind === 'folder'
      ? { kind, path }
      : kind === 's3'
        ? { kind, url, region, bucket, folder, accessKey }
        : { kind, path, endpoint: ssh !== null && 'draft' in ssh ? ssh.draft.endpoint : null }
  const incremental = !isForRestore && isIncremental(formValues, saved)
  const needsPassphrase =
    isPassphraseUnverifiable(destination) ||
    (destination?.encrypted !== true && (formValues.encrypts || incremental))
  const parsed = destinationDraft.safeParse({
    name,
    place: location,
    ...(kind === 's3' && secretKey !== '' ? { secretKey } : {}),
    // For a restore, the setting follows the backups that are found.
    ...(kind === 's3' && !isForRestore ? { incremental } : {}),
    ...(needsPassphrase || (destination?.encrypted === true && passphrase !== '') ? { passphrase } : {}),
  })
  const errors: Record<string, string> = ssh !== null && 'errors' in ssh ? { ...ssh.errors } : {}
  for (const { path: issuePath, message } of parsed.error?.issues ?? []) {
    const field = toFormField(issuePath.join('.'))
    if (field !== 'ssh') errors[field] ??= message
  }
  if (needsPassphrase && incremental && passphrase === '') errors['passphrase'] = INCREMENTAL_NEEDS_PASSPHRASE
  if (needsPassphrase && !isForRestore && formValues.repeatedPassphrase !== passphrase)
    errors['repeatedPassphrase'] = 'The passphrases do not match.'
  return parsed.success && Object.keys(errors).length === 0 ? { data: parsed.data } : { errors }
}

/** Maps a field path from the main process, such as `place.bucket`, to the form's field name. */
function toFormField(field: string): string {
  const path = field.replace(/^place\./, '').split('.')
  if (path[0] !== 'endpoint') return path[0] ?? 'name'
  return path.length === 1 ? 'ssh' : fieldOf('ssh', path)
}

/** Whether the location means something else on each machine. */
export const isOnOneMachine = (place: BackupLocation): boolean =>
  place.kind === 's3'
    ? isLoopbackUrl(place.url)
    : place.kind === 'folder' ||
      (place.endpoint.kind === 'ssh' && isLoopbackHost((place.endpoint.jump[0] ?? place.endpoint).host))

/** Returns the name of the always-on host if the destination is for the host. A localhost address means this computer. */
export function findTargetHost(
  { side, kind, url, ssh }: DestinationValues,
  host: string | undefined,
): string | undefined {
  const isLoopback =
    kind === 's3' ? isLoopbackUrl(url) : kind === 'ssh' && isLoopbackHost((ssh.jump[0] ?? ssh.target).host)
  return side === 'host' && !isLoopback ? host : undefined
}

/** Equal for two locations that hold the same files. */
const locationKey = (place: BackupLocation): string =>
  JSON.stringify(
    place.kind === 's3'
      ? [place.url.replace(/\/$/, ''), place.bucket, place.folder]
      : [
          place.path.replace(/[/\\]+$/, ''),
          place.kind === 'ssh' &&
            place.endpoint.kind === 'ssh' && [
              place.endpoint.host,
              place.endpoint.port,
              place.endpoint.user,
              place.endpoint.jump.map(({ host }) => host),
            ],
        ],
  )

const findAtLocation = <Saved extends Pick<DestinationState, 'place'>>(
  place: BackupLocation,
  saved: readonly Saved[],
): Saved | undefined => saved.find((each) => locationKey(each.place) === locationKey(place))

const MAX_BASE_NAME_LENGTH = 50

/** Returns the name of the saved destination at this location, or a new name after its bucket, host or folder. */
export function nameDestination(
  place: BackupLocation,
  saved: ReadonlyArray<Pick<DestinationState, 'name' | 'place' | 'host' | 'isHostOnly'>>,
  host?: string,
): { readonly name: string; readonly isNew: boolean } {
  const same = findAtLocation(
    place,
    saved.filter((each) => !isOnOneMachine(place) || each.host === host),
  )
  if (same !== undefined) return { name: same.name, isNew: false }
  const label =
    place.kind === 's3'
      ? place.bucket
      : place.kind === 'ssh' && place.endpoint.kind === 'ssh'
        ? place.endpoint.host
        : place.path.split(/[/\\]/).findLast((segment) => /[\p{L}\p{N}]/u.test(segment))
  const base =
    label
      ?.replaceAll(/\p{Cc}/gu, '')
      .trim()
      .slice(0, MAX_BASE_NAME_LENGTH) ?? 'backups'
  const taken = new Set(
    saved.map(({ name, isHostOnly }) => (isHostOnly ? name.replace(/ \([^(]*\)$/, '') : name).toLowerCase()),
  )
  let name = base
  for (let number = 2; taken.has(name.toLowerCase()); number += 1) name = `${base}-${number}`
  return { name, isNew: true }
}
