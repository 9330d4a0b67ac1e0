// Actions on app databases.
import { z } from 'zod'
import { databaseEngine, engines, majorOf, missingVersionMessage } from '../databases/databaseEngines.ts'
import { passwordAs, defaultDatabaseName } from '../databases/databaseStateLabels.ts'
import { imageReference } from '../services/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { appName } from './apps.ts'
import { acceptDataLoss, acceptOutage, describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'
import { volumeName } from './storage.ts'

const onService = labelsFor('service')

/**
 * Limited to 50 characters, because it becomes part of a longer secret name, and Docker limits those to 64.
 */
const databaseName = z
  .string()
  .trim()
  .max(50, 'Use at most 50 characters.')
  .regex(/^[a-z0-9]+(?:-[a-z0-9]+)*$/, 'Use lowercase letters and digits, separated by single hyphens.')

/**
 * How the app receives its credentials. Omitted fields keep their current values, or use the defaults if the
 * database is new.
 */
const accessFields = {
  /** Prefix of the environment variables, such as `DATABASE`. */
  prefix: z
    .string()
    .trim()
    .regex(
      /^[A-Z](?:[A-Z0-9_]{0,60}[A-Z0-9])?$/,
      'Use uppercase letters, digits and underscores, such as DATABASE.',
    )
    .optional(),
  passwordAs: passwordAs.optional(),
}

/** Creates a database. Its password is generated when the action runs, so the action never contains it. */
export const addDatabase = describeAction(
  z
    .object({
      kind: z.literal('database.add'),
      app: appName,
      engine: databaseEngine,
      /** Name of the service and network. The default has the form `shop-postgres`. */
      name: databaseName.optional(),
      /**
       * The image must accept the same environment variables as the official image. Defaults to the newest
       * supported version.
       */
      image: imageReference.optional(),
      /** Default: the node with the most free disk space. */
      node: reference.optional(),
      ...accessFields,
      acceptDataLoss,
      acceptOutage,
    })
    .superRefine(({ engine, image }, context) => {
      if (image !== undefined && majorOf(engine, image) === null)
        context.addIssue({ code: 'custom', path: ['image'], message: missingVersionMessage(engine) })
    }),
  {
    verb: ({ engine }) => `Add ${engines[engine].title} to`,
    labels: ({ app, engine, name = defaultDatabaseName(app, engine) }) =>
      onService(name, `Adding ${engines[engine].title} to ${app}`, `add ${engines[engine].title} to ${app}`),
    commands: () => [],
  },
)

/** Adds a database's network and environment variables to an app. The database must not belong to another app. */
export const attachDatabase = describeAction(
  z.object({
    kind: z.literal('database.attach'),
    service: reference,
    app: appName,
    ...accessFields,
    acceptDataLoss,
    acceptOutage,
  }),
  {
    verb: () => 'Attach',
    labels: ({ service, app }) => onService(service, `Attaching ${service} to ${app}`, `attach to ${app}`),
    commands: () => [],
  },
)

/** Removes the database's network and variables from its app. The database keeps running. */
export const detachDatabase = describeAction(
  z.object({ kind: z.literal('database.detach'), service: reference, acceptDataLoss, acceptOutage }),
  {
    verb: () => 'Detach',
    labels: ({ service }) => onService(service, `Detaching ${service}`, 'detach from its app'),
    commands: () => [],
  },
)

export const removeDatabase = describeAction(
  z.object({
    kind: z.literal('database.remove'),
    service: reference,
    /** Also deletes the volumes and the password. */
    withData: z.boolean().default(false),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    verb: () => 'Remove',
    labels: ({ service, withData }) =>
      onService(
        service,
        `Removing ${service}`,
        withData ? 'remove the database with its data' : 'remove the database and keep its data',
      ),
    commands: ({ service }) => [shellLine(['docker', 'service', 'rm', service])],
  },
)

/** Stops the database's clients, dumps the data, and restores it into a new volume using the new image. */
export const upgradeDatabase = describeAction(
  z.object({ kind: z.literal('database.raise'), service: reference, image: imageReference }),
  {
    verb: () => 'Upgrade',
    labels: ({ service, image }) => onService(service, `Upgrading ${service}`, `upgrade to ${image}`),
    commands: () => [],
  },
)

/** Switches a database back to a previously used version, with that version's image and volume. */
export const switchDatabase = describeAction(
  z.object({ kind: z.literal('database.switch'), service: reference, volume: volumeName }),
  {
    verb: () => 'Switch',
    labels: ({ service, volume }) =>
      onService(service, `Switching ${service} to volume ${volume}`, `switch to the volume ${volume}`),
    commands: () => [],
  },
)

/** Removes the volume of a database version that is no longer in use. */
export const pruneDatabase = describeAction(
  z.object({ kind: z.literal('database.prune'), service: reference, volume: volumeName }),
  {
    verb: () => 'Remove a volume of',
    labels: ({ service, volume }) => onService(service, `Removing ${volume}`, `remove the volume ${volume}`),
    commands: ({ volume }) => [shellLine(['docker', 'volume', 'rm', volume])],
  },
)

export const databaseDescriptions = [
  addDatabase,
  attachDatabase,
  detachDatabase,
  removeDatabase,
  upgradeDatabase,
  switchDatabase,
  pruneDatabase,
] as const
