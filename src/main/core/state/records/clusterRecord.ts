// Parses GET /info and GET /swarm into a ClusterInfo, or into an error if the swarm cannot be read.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { createNoQuorumError } from '../../docker/swarmError.ts'
import { findSwarmCondition } from '../../docker/toAppError.ts'
import type { ClusterInfo } from '#shared/state/cluster.ts'
import { createDamagedStateError, isRaftStateDamaged } from '../damagedRaftState.ts'
import { describeExpiredCertificate } from '../expiredCertificate.ts'
import { flag, list, oneOf, parseRecord, text, numberOrZero } from '../../docker/fieldSchemas.ts'

const infoRecord = z.object({
  Name: text,
  ServerVersion: text,
  OperatingSystem: text,
  SystemTime: text,
  LoggingDriver: text,
  Swarm: z
    .object({
      NodeID: text,
      NodeAddr: text,
      LocalNodeState: oneOf(['inactive', 'pending', 'active', 'error', 'locked'], 'inactive'),
      ControlAvailable: flag,
      Error: text,
      RemoteManagers: list(z.object({ Addr: text })),
      Nodes: numberOrZero,
      Managers: numberOrZero,
    })
    .nullish(),
})
const swarmRecord = z.object({
  ID: z.string().min(1),
  CreatedAt: text,
  Spec: z
    .object({
      Orchestration: z.object({ TaskHistoryRetentionLimit: numberOrZero }).nullish(),
      TaskDefaults: z.object({ LogDriver: z.object({ Name: text }).nullish() }).nullish(),
      EncryptionConfig: z.object({ AutoLockManagers: flag }).nullish(),
    })
    .nullish(),
  DefaultAddrPool: list(z.string()),
  SubnetSize: numberOrZero,
  DataPathPort: numberOrZero,
})

const isNoQuorumMessage = (message: string): boolean => findSwarmCondition(message) === 'swarm.noQuorum'

/** @param error the swarm error of a node that is not active */
export const isWaitingForQuorum = (error: string): boolean =>
  isNoQuorumMessage(error) || /deadline exceeded/i.test(error)

/**
 * Checks that GET /info describes a manager of a working swarm.
 * @throws AppError `swarm.none`, `swarm.locked`, `swarm.notManager`, `swarm.noQuorum`,
 * `swarm.stateDamaged`, `engine.failed`
 */
export function checkManager(rawInfo: unknown): void {
  const info = parseRecord(infoRecord, rawInfo, 'the system information')
  const swarm = info.Swarm
  const name = info.Name === '' ? 'This host' : info.Name
  const message = swarm?.Error ?? ''
  const expired = describeExpiredCertificate(message)
  switch (swarm?.LocalNodeState) {
    case undefined:
    case 'inactive':
      throw new AppError('swarm.none', `${name} is not part of a swarm.`)
    case 'locked':
      throw new AppError('swarm.locked', `The swarm on ${name} is locked because Docker restarted.`)
    case 'error':
    case 'pending':
      if (isRaftStateDamaged(message)) throw createDamagedStateError(name, message)
      if (isWaitingForQuorum(message)) throw createNoQuorumError(message)
      if (expired !== null) {
        throw new AppError('engine.failed', `${name} cannot participate in its swarm. ${expired}.`, {
          hint: 'If the clock is wrong, correct it and restart Docker. Otherwise, force the node to leave the swarm and rejoin. If the swarm has no leader, force a new cluster on one of the managers.',
        })
      }
      throw new AppError(
        'engine.failed',
        swarm.LocalNodeState === 'pending'
          ? `${name} is still ${swarm.ControlAvailable ? 'starting as a manager of' : 'joining'} its swarm${message === '' ? '' : `: ${message}`}.`
          : `The swarm on ${name} is not running: ${message === '' ? 'Docker gave no reason' : message}.`,
        // Docker keeps this state after its swarm component has recovered.
        swarm.LocalNodeState === 'error' && message === ''
          ? { hint: 'Restart Docker on that node: sudo systemctl restart docker' }
          : {},
      )
    case 'active':
      if (!swarm.ControlAvailable) {
        const managers = swarm.RemoteManagers.map((manager) => manager.Addr).filter((addr) => addr !== '')
        throw new AppError(
          'swarm.notManager',
          managers.length === 0
            ? `${name} is a worker node, not a manager.`
            : `${name} is a worker node. The swarm is managed by ${managers.join(', ')}.`,
          { details: { managers } },
        )
      }
      if (isNoQuorumMessage(message)) throw createNoQuorumError(message)
  }
}

/** Clock differences below this value are ignored, because request latency alone can cause them. */
const CLOCK_TOLERANCE_SECONDS = 5

/** @param readAt the local time at which Docker reported `systemTime`, in milliseconds */
function secondsAhead(systemTime: string, readAt: number): number {
  const ahead = (Date.parse(systemTime) - readAt) / 1000
  // Round to a multiple of the tolerance, so that the value is stable between polls.
  return Number.isNaN(ahead) || Math.abs(ahead) < CLOCK_TOLERANCE_SECONDS
    ? 0
    : Math.round(ahead / CLOCK_TOLERANCE_SECONDS) * CLOCK_TOLERANCE_SECONDS
}

/**
 * @param apiVersion the negotiated version, such as `1.41`
 * @param readAt the local time of GET /info, in milliseconds
 */
export function normalizeClusterInfo(
  rawInfo: unknown,
  rawSwarm: unknown,
  apiVersion: string,
  readAt: number,
): ClusterInfo {
  const info = parseRecord(infoRecord, rawInfo, 'the system information')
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
    hasCustomLogDriver:
      Boolean(swarm.Spec?.TaskDefaults?.LogDriver?.Name) || info.LoggingDriver !== 'json-file',
    clockAhead: secondsAhead(info.SystemTime, readAt),
  }
}
