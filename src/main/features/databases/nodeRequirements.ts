// Checks whether a node can run MongoDB. The previews for adding and upgrading a database use this check.
import { z } from 'zod'
import { byName } from '#shared/text/naturalSort.ts'
import { engines, majorOf, type DatabaseEngine } from '#shared/databases/databaseEngines.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { engineOn } from './findDatabase.ts'

const infoRecord = z.object({ KernelVersion: text })

export async function nodeWarnings(
  engine: DatabaseEngine,
  image: string,
  node: SwarmNode,
  { tools, signal }: ActionContext,
) {
  if (engine !== 'mongodb') return []
  let kernel = ''
  try {
    const about = `node ${node.hostname}`
    const info = await readInfo(await engineOn(node.id, tools, signal), signal, { about })
    kernel = parseRecord(infoRecord, info, about).KernelVersion
  } catch (error) {
    // Ignore an unreachable node here, because the caller already reports it.
    if (signal.aborted || !(error instanceof AppError)) throw error
  }
  return mongoWarnings(image, node, kernel)
}

/** @param kernel The node's Linux version, or an empty string if it is unknown. */
export function mongoWarnings(
  image: string,
  { hostname, architecture }: Pick<SwarmNode, 'hostname' | 'architecture'>,
  kernel: string,
) {
  const major = parseInt(majorOf('mongodb', image) ?? '', 10)
  const version = /^\d+\.\d+(?:\.\d+)?/.exec(kernel)?.[0] ?? '0'
  const isIncompatible = major >= 8 && byName(version, '6.19') >= 0
  // MongoDB 8 is incompatible with Linux 6.19 to 7.0.13. Linux 7.0.14 fixes the problem, but some MongoDB
  // releases still refuse to start on it.
  const isKnownToFail = byName(version, '7.0.14') < 0
  const fallback = engines.mongodb.tags.find((tag) => tag.startsWith('7.')) ?? '7.0'
  const cpuNotice = /^(?:arm|aarch)/.test(architecture)
    ? consequence(
        'warn',
        'MongoDB needs an ARMv8.2 processor or newer.',
        'MongoDB will not start on a Raspberry Pi 4.',
      )
    : consequence('idle', 'MongoDB needs a processor with AVX.', 'Some virtual machines hide AVX by default.')
  const kernelWarning = consequence(
    isKnownToFail ? 'bad' : 'warn',
    `MongoDB ${major} ${isKnownToFail ? 'will' : 'may'} not start on ${hostname}, which runs Linux ${version}.`,
    `This MongoDB version does not run on Linux kernels 6.19 through 7.0.13. Some MongoDB releases do not run on newer kernels either. Use mongo:${fallback} instead.`,
  )
  return [...(isIncompatible ? [kernelWarning] : []), ...(major < 5 ? [] : [cpuNotice])]
}
