// Finds out which secrets and configs hold a certificate or a private key, by reading them.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { readCertificate, readKey, type Certificate } from '#core/certificates/parseCertificate.ts'
import { readSecretValues } from '#core/containers/readSecretValues.ts'
import { listObjects, readConfig } from '#core/state/read/secretsAndConfigs.ts'

interface PemContents {
  readonly certificate: Certificate | null
  /** The public half of the private key in the file. */
  readonly publicKey: KeyObject | null
}
export type PemFile = SwarmObject & PemContents

/** By connection and ID. Values never change, and previews repeat every few seconds. It holds nothing secret. */
const cache = new Map<string, PemContents>()

export function inspectPem(value: Buffer): PemContents {
  const orNull = <T>(read: () => T): T | null => {
    try {
      return read()
    } catch {
      return null
    }
  }
  const key = orNull(() => readKey(value, 'key'))
  return { certificate: orNull(() => readCertificate(value)), publicKey: key && createPublicKey(key) }
}

/** Returns the base64-encoded values by ID. */
export const readSecrets = (secrets: readonly SwarmObject[], context: ActionContext) =>
  readSecretValues(secrets, (text) => context.tools.addAdvice?.({ text }), context)

/** Throws AppError `operation.failed` if a secret cannot be read. */
export async function readPemFiles(
  objects: readonly SwarmObject[],
  context: ActionContext,
): Promise<PemFile[]> {
  const keyOf = ({ id }: SwarmObject): string => `${context.tools.connection.id} ${id}`
  const unread = objects.filter((each) => !cache.has(keyOf(each)))
  const { values, problem } = await readSecrets(
    unread.filter(({ kind }) => kind === 'secret'),
    context,
  )
  for (const each of unread) {
    const base64 =
      each.kind === 'secret'
        ? values.get(each.id)
        : (await readConfig(context.engine, each.id, context.signal)).base64
    if (base64 === undefined)
      throw new AppError('operation.failed', `${each.name} could not be read. ${problem}`, {
        hint: 'Connect to the service’s node, or pull busybox on a manager. Then try again.',
      })
    const value = Buffer.from(base64, 'base64')
    // PEM inside YAML, JSON or an OpenVPN profile belongs to a larger file, which a renewal must not replace.
    const isPemFile = /^\uFEFF?-----BEGIN /m.test(String(value)) && !value.includes('<cert>')
    cache.set(keyOf(each), isPemFile ? inspectPem(value) : { certificate: null, publicKey: null })
  }
  return objects.map((each) => ({ certificate: null, publicKey: null, ...each, ...cache.get(keyOf(each)) }))
}

export async function listSecretsAndConfigs({ engine, signal }: ActionContext): Promise<SwarmObject[]> {
  const lists = await Promise.all([
    listObjects(engine, 'secret', signal),
    listObjects(engine, 'config', signal),
  ])
  return lists.flat()
}

export async function findCertificate(service: string, fingerprint: string, context: ActionContext) {
  if (context.tools.mayReadSecrets?.() === false)
    throw new AppError('connection.readOnly', `${context.tools.connection.name} is read-only.`)
  const mounted = (await listSecretsAndConfigs(context)).filter(({ users }) =>
    users.some((user) => user.service === service || user.serviceId === service),
  )
  const files = await readPemFiles(mounted, context)
  const found = mounted.find((_, index) => files[index]?.certificate?.fingerprint === fingerprint)
  if (found !== undefined) return found
  throw new AppError('engine.notFound', `No secret or config of ${service} holds this certificate.`, {
    hint: 'It comes from ACME, a mounted file, the image or another proxy. Replace it there, or mount it and its key as secrets.',
  })
}
