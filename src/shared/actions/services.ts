import { z } from 'zod'
import { isBuiltImage } from '../apps/localImages.ts'
import { createCommand } from '../services/createCommand.ts'
import { serviceChange, type MountSetting, type ServiceChange } from '../services/serviceChange.ts'
import { imageReference, replicaCount, serviceDraft } from '../services/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { isSameValue } from '../services/serviceSettings.ts'
import { getFieldLabel } from '../services/describeFields.ts'
import { isSingleField, settings } from '../services/settings.ts'
import { settingFlags } from '../services/settingFlags.ts'
import { toStackResources } from '../access/stackScope.ts'
import { acceptDataLoss, describeAction, labelsFor, acceptOutage, pinStorage } from './describeAction.ts'
import { reference } from '../model/reference.ts'
import { STACK_LABEL } from '../util/dockerLabels.ts'

const onService = labelsFor('service')
const nameSetting = (field: string) => (isSingleField(field) ? getFieldLabel(settings[field].file) : field)

/** Also writes the change to the service's stack files, as a new revision. */
const stackFile = z.boolean().optional()

export const scaleService = describeAction(
  z.object({
    kind: z.literal('service.scale'),
    service: reference,
    replicas: replicaCount,
    /**
     * The replica count that the user last saw. If the current count differs, the action throws AppError
     * `engine.conflict`.
     */
    from: replicaCount.optional(),
    stackFile,
    acceptDataLoss,
  }),
  {
    repeats: true,
    offers: [
      {
        on: 'service',
        label: 'Scale',
        shortcut: 'S',
        keywords: 'resize replicas instances up down',
        toAction: ({ name, mode }, { number }) =>
          mode.kind === 'replicated'
            ? { kind: 'service.scale', service: name, replicas: number ?? mode.replicas, from: mode.replicas }
            : null,
      },
    ],
    resources: ({ service }) => toStackResources('service', service),
    isRollout: true,
    verb: () => 'Scale',
    labels: ({ service, replicas }) =>
      onService(
        service,
        `Scaling ${service} to ${replicas}`,
        `scale to ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}`,
      ),
    commands: ({ service, replicas }) => [
      shellLine(['docker', 'service', 'scale', `${service}=${replicas}`]),
    ],
  },
)

const NEWEST_LABELS = {
  build: 'the newest build of its tag',
  patch: 'the newest patch version',
  minor: 'the newest minor version',
} as const

/**
 * True sends the saved registry credentials, like `--with-registry-auth`, and false sends none. If it is not set,
 * a new image gets them if its registry has just accepted them.
 */
const withRegistryAuth = z.boolean().optional()

export const changeImage = describeAction(
  z.object({
    kind: z.literal('service.image'),
    service: reference,
    image: imageReference,
    from: z.string().optional(),
    withRegistryAuth,
    stackFile,
    /**
     * Updates the service's current image instead of using `image`:
     * - `build`: to the latest digest of the same tag.
     * - `patch`, `minor`: also to a newer patch or minor version.
     */
    newest: z.enum(['build', 'patch', 'minor']).optional(),
    /** Images to skip. An automation rule adds an image here if deploying that image failed or was rolled back. */
    except: z.array(imageReference).max(1000).optional(),
    /**
     * The image that the service had when the automation rule was saved or last ran. The rule uses it to
     * detect that someone else has changed the image.
     */
    lastImage: z.string().optional(),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    repeats: true,
    offers: [
      {
        on: 'service',
        label: 'Change image of',
        keywords: 'update upgrade version tag deploy',
        toAction: ({ name, image }) => ({ kind: 'service.image', service: name, image, from: image }),
      },
    ],
    resources: ({ service }) => toStackResources('service', service),
    isRollout: true,
    checksSitesOf: ({ service }) => service,
    verb: () => 'Change image of',
    labels: ({ service, image, newest }) =>
      newest === undefined
        ? onService(service, `Updating ${service} to ${shortImage(image)}`, `update to ${image}`)
        : onService(
            service,
            `Updating ${service} to ${NEWEST_LABELS[newest]}`,
            `update to ${NEWEST_LABELS[newest]}`,
          ),
    commands: ({ service, image, ...options }) => {
      const authFlags = options.withRegistryAuth ? ['--with-registry-auth'] : []
      return [shellLine(['docker', 'service', 'update', '--image', image, ...authFlags, service])]
    },
  },
)

/** Keeps only the last path segment and the tag. They are enough to tell two versions apart. */
const shortImage = (image: string): string =>
  isBuiltImage(image) ? 'another build' : image.replace(/@.*$/, '').replace(/^.*\//, '')

/**
 * Returns the existing mounts that the user edited. The displayed Docker command needs a warning for these:
 * `--mount-add` would drop options that Swarmdeck preserves, such as NFS settings.
 */
const changedMounts = (change: ServiceChange): MountSetting[] =>
  change.field !== 'mounts'
    ? []
    : (change.to ?? []).filter(
        (mount) => mount.was !== undefined && !change.from?.some((before) => isSameValue([before], [mount])),
      )

const withoutVariables = (changes: readonly ServiceChange[]): ServiceChange[] =>
  changes.map((each) =>
    each.field === 'env' ? { ...each, from: null, to: each.to === null ? null : '…' } : each,
  )

const movesToOtherStack = (change: z.input<typeof serviceChange>): boolean =>
  change.field === 'labels' && change.name === STACK_LABEL

/** Changes several settings of a service in one update. Settings that are not listed stay unchanged. */
export const editService = describeAction(
  z.object({
    kind: z.literal('service.edit'),
    service: reference,
    changes: z.array(serviceChange).min(1, 'Change a setting first.').max(2000),
    /** The ID of a node. The service's json-file logs on that node are deleted before the update. */
    deleteLogsOn: reference.optional(),
    withRegistryAuth,
    stackFile,
    acceptDataLoss,
    acceptOutage,
  }),
  {
    resources: ({ service, changes, deleteLogsOn }) =>
      deleteLogsOn !== undefined || changes.some(movesToOtherStack)
        ? null
        : toStackResources('service', service),
    isRollout: true,
    checksSitesOf: ({ service }) => service,
    verb: () => 'Update',
    labels: ({ service, changes, deleteLogsOn }) => {
      const fields = [
        ...new Set(
          changes.map((each) => ('name' in each ? `${each.field}.${each.name}` : nameSetting(each.field))),
        ),
      ]
      const summary = fields.length > 4 ? `${fields.length} settings` : fields.join(', ')
      return onService(
        service,
        `Updating ${service}`,
        `change ${summary}${deleteLogsOn === undefined ? '' : ' and delete logs'}`,
      )
    },
    commands: ({ service, changes, ...options }) => {
      const authFlags = options.withRegistryAuth ? ['--with-registry-auth'] : []
      const flags = changes.flatMap(settingFlags)
      return [
        shellLine(['docker', 'service', 'update', ...flags, ...authFlags, service]),
        ...changes
          .flatMap(changedMounts)
          .map(({ target }) => `# If the mount at ${target} has other options, add them to --mount-add.`),
      ]
    },
    // Variables can contain passwords, so their values are shown on screen but not logged.
    forAudit: (action) => ({ ...action, changes: withoutVariables(action.changes) }),
  },
)

export const restartService = describeAction(
  z.object({ kind: z.literal('service.restart'), service: reference, acceptDataLoss, acceptOutage }),
  {
    repeats: true,
    offers: [
      {
        on: 'service',
        label: 'Restart',
        shortcut: 'R',
        keywords: 'reload force redeploy',
        toAction: ({ name }) => ({ kind: 'service.restart', service: name }),
      },
    ],
    resources: ({ service }) => toStackResources('service', service),
    isRollout: true,
    verb: () => 'Restart',
    labels: ({ service }) => onService(service, `Restarting ${service}`, 'restart every task'),
    commands: ({ service }) => [shellLine(['docker', 'service', 'update', '--force', service])],
  },
)

/** Makes Traefik repeat the service's failed certificate requests. */
const requestCertificate = describeAction(
  z.object({ kind: z.literal('service.requestCertificate'), service: reference }),
  {
    resources: ({ service }) => toStackResources('service', service),
    verb: () => 'Request a certificate for',
    labels: ({ service }) =>
      onService(service, `Requesting a certificate for ${service}`, 'renew the certificate request'),
    commands: () => [],
  },
)

export const rollBackService = describeAction(
  z.object({
    kind: z.literal('service.rollback'),
    service: reference,
    /** Unless this is false, the version that is rolled back is also taken out of the stack's files. */
    stackFile,
    acceptDataLoss,
    acceptOutage,
  }),
  {
    offers: [
      {
        on: 'service',
        label: 'Roll back',
        keywords: 'rollback revert undo previous',
        toAction: ({ name, canRollBack }) =>
          canRollBack ? { kind: 'service.rollback', service: name } : null,
      },
    ],
    resources: ({ service }) => toStackResources('service', service),
    isRollout: true,
    checksSitesOf: ({ service }) => service,
    verb: () => 'Roll back',
    labels: ({ service }) =>
      onService(service, `Rolling back ${service}`, 'roll back to the previous version'),
    commands: ({ service }) => [shellLine(['docker', 'service', 'rollback', service])],
  },
)

export const removeService = describeAction(
  z.object({ kind: z.literal('service.remove'), service: reference, acceptDataLoss }),
  {
    offers: [
      {
        on: 'service',
        label: 'Remove',
        keywords: 'delete rm',
        toAction: ({ name }) => ({ kind: 'service.remove', service: name }),
      },
    ],
    resources: ({ service }) => toStackResources('service', service),
    verb: () => 'Remove',
    labels: ({ service }) => onService(service, `Removing ${service}`, 'remove the service'),
    commands: ({ service }) => [shellLine(['docker', 'service', 'rm', service])],
  },
)

export const createService = describeAction(
  z.object({
    kind: z.literal('service.create'),
    draft: serviceDraft,
    pinStorage,
    acceptDataLoss,
    acceptOutage,
  }),
  {
    isRollout: true,
    checksSitesOf: ({ draft }) => draft.name,
    verb: () => 'Create',
    labels: ({ draft: { name, image } }) => onService(name, `Creating ${name}`, `create from ${image}`),
    commands: ({ draft }) => [shellLine(createCommand(draft))],
    // Variables can contain passwords, so their values are shown on screen but not logged.
    forAudit: (action) => {
      const env = action.draft.env.map(({ name }) => ({ name, value: '…' }))
      const settings = withoutVariables(action.draft.settings ?? [])
      return { ...action, draft: { ...action.draft, env, settings } }
    },
  },
)

export const serviceDescriptions = [
  scaleService,
  changeImage,
  editService,
  restartService,
  requestCertificate,
  rollBackService,
  removeService,
  createService,
] as const
