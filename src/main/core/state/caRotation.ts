// Reads the progress of a root CA rotation: which nodes have a certificate from the new CA.
import { z } from 'zod'
import type { Engine } from '../docker/engine.ts'
import { flag, parseRecord, text, numberOrZero } from '../docker/fieldSchemas.ts'
import { listRawNodes } from '../docker/api/nodes.ts'
import { inspectSwarm } from '../docker/api/system.ts'

export interface CaRotation {
  readonly rotating: boolean
  /** The number of rotations ever requested in this swarm (CAConfig.ForceRotate). */
  readonly round: number
  /** PEM of the trusted root. Switches to the new root only after every node has a new certificate. */
  readonly trustRoot: string
  /** Public key of the CA that issues node certificates. Changes as soon as a rotation starts. */
  readonly issuer: string
  readonly nodes: readonly CaNode[]
}
export interface CaNode {
  readonly id: string
  readonly hostname: string
  readonly ready: boolean
  readonly trustRoot: string
  readonly issuer: string
}

const tlsInfo = z.object({ TrustRoot: text, CertIssuerPublicKey: text }).nullish()
const swarmRecord = z.object({
  Spec: z.object({ CAConfig: z.object({ ForceRotate: numberOrZero }).nullish() }).nullish(),
  TLSInfo: tlsInfo,
  RootRotationInProgress: flag,
})
const nodeRecord = z.object({
  ID: z.string().min(1),
  Description: z.object({ Hostname: text, TLSInfo: tlsInfo }).nullish(),
  Status: z.object({ State: text }).nullish(),
})

/**
 * Reads GET /swarm and GET /nodes. Throws a `swarm.*` error if the swarm cannot be read.
 */
export async function readCaRotation(engine: Engine, signal: AbortSignal): Promise<CaRotation> {
  const [rawSwarm, rawNodes] = await Promise.all([inspectSwarm(engine, signal), listRawNodes(engine, signal)])
  const swarm = parseRecord(swarmRecord, rawSwarm, 'the swarm')
  return {
    rotating: swarm.RootRotationInProgress,
    round: swarm.Spec?.CAConfig?.ForceRotate ?? 0,
    trustRoot: swarm.TLSInfo?.TrustRoot ?? '',
    issuer: swarm.TLSInfo?.CertIssuerPublicKey ?? '',
    nodes: rawNodes.map((raw) => {
      const node = parseRecord(nodeRecord, raw, 'a node')
      return {
        id: node.ID,
        hostname: node.Description?.Hostname || node.ID,
        ready: node.Status?.State === 'ready',
        trustRoot: node.Description?.TLSInfo?.TrustRoot ?? '',
        issuer: node.Description?.TLSInfo?.CertIssuerPublicKey ?? '',
      }
    }),
  }
}

/**
 * Whether the node's certificate is from the current CA. Once the rotation has finished, the node must also
 * trust that CA and no other.
 */
export const isRenewed = (node: CaNode, { rotating, issuer, trustRoot }: CaRotation): boolean =>
  node.issuer === issuer && (rotating || node.trustRoot === trustRoot)
