// What changes the databases of apps.
import { z } from 'zod'
import { databaseEngine, engines, majorOf, noVersion } from '../databases/databaseEngines.ts'
import { passwordAs, usualName } from '../databases/databaseRecord.ts'
import { imageReference } from '../model/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { appName } from './apps.ts'
import { acceptDataLoss, describeAction, on, reference } from './describe.ts'
import { volumeName } from './storage.ts'

const onService = on('service')

/** Its secret has a longer name, of at most 64 characters. */
const databaseName = z
  .string()
  .trim()
  .max(50, 'Use at most 50 characters.')
  .regex(/^[a-z0-9]+(?:-[a-z0-9]+)*$/, 'Use lower-case letters and digits, with single - between them.')

/** How the app is told. Left out, each is the default of a new database, or stays. */
const access = {
  /** What its variables begin with, as in `DATABASE`. */
  prefix: z
    .string()
    .trim()
    .regex(/^[A-Z](?:[A-Z0-9_]{0,60}[A-Z0-9])?$/, 'Use capitals, digits and _, as in DATABASE.')
    .optional(),
  passwordAs: passwordAs.optional(),
}

/** The password is generated while it runs: no action holds it. */
export const addDatabase = describeAction(
  z
    .object({
      kind: z.literal('database.add'),
      app: appName,
      engine: databaseEngine,
      /** Of its service and network; left out, as in `shop-postgres`. */
      name: databaseName.optional(),
      /** It takes the variables of the official image. Left out: the newest that is offered. */
      image: imageReference.optional(),
      /** Left out: the one with the most free disk. */
      node: reference.optional(),
      ...access,
      acceptDataLoss,
    })
    .superRefine(({ engine, image }, context) => {
      if (image !== undefined && majorOf(engine, image) === null)
        context.addIssue({ code: 'custom', path: ['image'], message: noVersion(engine) })
    }),
  {
    verb: ({ engine }) => `Add ${engines[engine].title} to`,
    words: ({ app, engine, name = usualName(app, engine) }) =>
      onService(name, `Adding ${engines[engine].title} to ${app}`, `add ${engines[engine].title} to ${app}`),
    commands: () => [],
  },
)

/** Gives an app the network and the variables of a database that no other app is attached to. */
export const attachDatabase = describeAction(
  z.object({
    kind: z.literal('database.attach'),
    service: reference,
    app: appName,
    ...access,
    acceptDataLoss,
  }),
  {
    verb: () => 'Attach',
    words: ({ service, app }) => onService(service, `Attaching ${service} to ${app}`, `attach to ${app}`),
    commands: () => [],
  },
)

/** Takes them from its app again; the database keeps running. */
export const detachDatabase = describeAction(
  z.object({ kind: z.literal('database.detach'), service: reference, acceptDataLoss }),
  {
    verb: () => 'Detach',
    words: ({ service }) => onService(service, `Detaching ${service}`, 'detach from its app'),
    commands: () => [],
  },
)

export const removeDatabase = describeAction(
  z.object({
    kind: z.literal('database.remove'),
    service: reference,
    /** Its volumes and its password go, too. */
    withData: z.boolean().default(false),
    acceptDataLoss,
  }),
  {
    verb: () => 'Remove',
    words: ({ service, withData }) =>
      onService(
        service,
        `Removing ${service}`,
        withData ? 'remove the database with its data' : 'remove the database and keep its data',
      ),
    commands: ({ service }) => [shellLine(['docker', 'service', 'rm', service])],
  },
)

/** Dumps the database and loads it with another image into a new volume, while its clients are stopped. */
export const raiseDatabase = describeAction(
  z.object({ kind: z.literal('database.raise'), service: reference, image: imageReference }),
  {
    verb: () => 'Raise the version of',
    words: ({ service, image }) =>
      onService(service, `Raising the version of ${service}`, `raise the version to ${image}`),
    commands: () => [],
  },
)

/** Runs it with the volume and the image of another version that it had. */
export const switchDatabase = describeAction(
  z.object({ kind: z.literal('database.switch'), service: reference, volume: volumeName }),
  {
    verb: () => 'Switch',
    words: ({ service, volume }) =>
      onService(service, `Switching ${service} to ${volume}`, `switch to the volume ${volume}`),
    commands: () => [],
  },
)

/** Removes the volume of another version. */
export const pruneDatabase = describeAction(
  z.object({ kind: z.literal('database.prune'), service: reference, volume: volumeName }),
  {
    verb: () => 'Remove a volume of',
    words: ({ service, volume }) => onService(service, `Removing ${volume}`, `remove the volume ${volume}`),
    commands: ({ volume }) => [shellLine(['docker', 'volume', 'rm', volume])],
  },
)
