import type { NodeDisk } from '#shared/model/nodeConnection.ts'
import { readLogSetting } from '#shared/services/serviceSettings.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { DiskContents } from '#core/state/health/fullDisk.ts'
import { readService } from '#core/state/read/rawService.ts'

/** Only Docker's default driver, json-file, keeps unlimited logs. The options of other drivers can be secret. */
export async function findUnlimitedLog(
  engine: Engine,
  parts: NodeDisk['parts'],
  signal: AbortSignal,
): Promise<DiskContents['unlimitedLog']> {
  const id = parts.find(({ kind }) => kind === 'logs')?.largest?.serviceId
  if (id === undefined) return undefined
  const { Spec: spec } = await readService(engine, id, signal)
  const logging = readLogSetting(spec)
  const isUnlimited = logging === null || (logging.driver === 'json-file' && !('max-size' in logging.options))
  return isUnlimited ? { service: spec.Name, logging } : undefined
}
