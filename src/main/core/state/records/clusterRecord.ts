// GET /info and GET /swarm, and how they become a ClusterInfo or the error that says why there is no cluster to show.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { noQuorum } from '../../docker/swarmError.ts'
import type { ClusterInfo } from '../../../../shared/model/cluster.ts'
import { expiredInWords } from '../expiredCertificate.ts'
import { flag, list, oneOf, parseRecord, text, whole } from '../../docker/fields.ts'

const infoRecord = z.object({
  Name: text,
  ServerVersion: text,
  OperatingSystem: text,
  SystemTime: text,
  Swarm: z
    .object({
      NodeID: text,
      NodeAddr: text,
      LocalNodeState: oneOf(['inactive', 'pending', 'active', 'error', 'locked'], 'inactive'),
      ControlAvailable: flag,
      Error: text,
      RemoteManagers: list(z.object({ Addr: text })),
      Nodes: whole,
      Managers: whole,
    })
    .nullish(),
})
const swarmRecord = z.object({
  ID: z.string().min(1),
  CreatedAt: text,
  Spec: z
    .object({
      Orchestration: z.object({ TaskHistoryRetentionLimit: whole }).nullish(),
      EncryptionConfig: z.object({ AutoLockManagers: flag }).nullish(),
    })
    .nullish(),
  DefaultAddrPool: list(z.string()),
  SubnetSize: whole,
  DataPathPort: whole,
})

/** How an engine words it that too few managers answer. */
export const saysNoQuorum = (words: string): boolean =>
  /does not have a leader|too few managers|no elected primary|quorum/i.test(words)

/**
 * Whether GET /info shows a manager of a working swarm.
 * @throws AppError `swarm.none`, `swarm.locked`, `swarm.notManager`, `swarm.noQuorum`, `engine.failed`
 */
export function checkManager(rawInfo: unknown): void {
  const info = parseRecord(infoRecord, rawInfo, 'itself')
  const swarm = info.Swarm
  const name = info.Name === '' ? 'This machine' : info.Name
  const words = swarm?.Error ?? ''
  const expired = expiredInWords(words)
  switch (swarm?.LocalNodeState) {
    case undefined:
    case 'inactive':
      throw new AppError('swarm.none', `${name} is not part of a swarm.`)
    case 'locked':
      throw new AppError('swarm.locked', `The swarm on ${name} is locked since its engine started.`)
    case 'error':
    case 'pending':
      if (saysNoQuorum(words) || /deadline exceeded/i.test(words)) throw noQuorum(words)
      if (expired !== null) {
        throw new AppError('engine.failed', `${name} takes no part in its swarm. ${expired}.`, {
          hint: 'If that clock is wrong, set it and restart the engine. Otherwise this node leaves by force and joins again; where no manager leads any more, one of them forces a new cluster.',
        })
      }
      throw new AppError(
        'engine.failed',
        swarm.LocalNodeState === 'pending'
          ? `${name} is still ${swarm.ControlAvailable ? 'starting as a manager of' : 'joining'} its swarm${words === '' ? '' : `: ${words}`}.`
          : `The swarm on ${name} does not run: ${words === '' ? 'its engine gives no reason' : words}.`,
      )
    case 'active':
      if (!swarm.ControlAvailable) {
        const managers = swarm.RemoteManagers.map((manager) => manager.Addr).filter((addr) => addr !== '')
        throw new AppError(
          'swarm.notManager',
          managers.length === 0
            ? `${name} is a worker of its swarm.`
            : `${name} is a worker of its swarm; its managers are ${managers.join(', ')}.`,
          { details: { managers } },
        )
      }
      if (saysNoQuorum(words)) throw noQuorum(words)
  }
}

/** Clocks that are no further apart agree: an answer takes its time, too. Seconds. */
const clocksAgree = 5

/** As `clockAhead` has it. @param readAt when the engine told its time, by this machine's clock; milliseconds */
function secondsAhead(systemTime: string, readAt: number): number {
  const ahead = (Date.parse(systemTime) - readAt) / 1000
  // In steps, so that it stays the same from one reading to the next.
  return Number.isNaN(ahead) || Math.abs(ahead) < clocksAgree
    ? 0
    : Math.round(ahead / clocksAgree) * clocksAgree
}

/** @param rawInfo GET /info @param rawSwarm GET /swarm @param apiVersion as spoken, as in `1.41` @param readAt as above */
export function normalizeClusterInfo(
  rawInfo: unknown,
  rawSwarm: unknown,
  apiVersion: string,
  readAt: number,
): ClusterInfo {
  const info = parseRecord(infoRecord, rawInfo, 'itself')
  const swarm = parseRecord(swarmRecord, rawSwarm, 'the swarm')
  return {
    swarmId: swarm.ID,
    createdAt: swarm.CreatedAt,
    engineVersion: info.ServerVersion,
    apiVersion,
    nodeId: info.Swarm?.NodeID ?? '',
    nodeName: info.Name,
    nodeAddress: info.Swarm?.NodeAddr ?? '',
    managers: info.Swarm?.Managers ?? 0,
    nodes: info.Swarm?.Nodes ?? 0,
    operatingSystem: info.OperatingSystem,
    autolock: swarm.Spec?.EncryptionConfig?.AutoLockManagers ?? false,
    defaultAddressPool: swarm.DefaultAddrPool,
    subnetSize: swarm.SubnetSize,
    dataPathPort: swarm.DataPathPort,
    taskHistory: swarm.Spec?.Orchestration?.TaskHistoryRetentionLimit ?? 0,
    clockAhead: secondsAhead(info.SystemTime, readAt),
  }
}
