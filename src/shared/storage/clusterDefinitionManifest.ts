// The parts of a cluster definition that contain no secrets and are safe to show in the UI.
import { z } from 'zod'
import { fileProblem } from './backup.ts'

/** An item that is needed to rebuild the cluster but is not in the backup. */
export const definitionGap = z.object({
  kind: z.enum(['data', 'mount', 'secret', 'image', 'credentials', 'files', 'other']).catch('other'),
  name: z.string(),
  /** A gap with severity `missing` makes the backup incomplete. A `note` is only informational. */
  severity: z.enum(['missing', 'note']),
  message: z.string(),
  hint: z.string(),
})
export type DefinitionGap = z.infer<typeof definitionGap>

/**
 * Stored unencrypted next to each cluster definition, so that definitions can be listed without the
 * passphrase.
 */
export const definitionManifest = z.object({
  /**
   * The format version of the definition. Swarmdeck lists definitions that have a newer format, but never
   * reads or prunes them.
   */
  format: z.number().int(),
  cluster: z.string(),
  swarmId: z.string(),
  /** The stack that the definition covers. Null if it covers the whole cluster. */
  stack: z.string().nullable(),
  ruleId: z.string().optional(),
  createdAt: z.iso.datetime(),
  stacks: z.array(z.string()),
  /** Hostnames. */
  nodes: z.array(z.string()),
  serviceCount: z.number().int(),
  /** Whether the user agreed to save secret values. */
  secretValues: z.boolean(),
  /** Whether a restore asks for secret values or credentials. Absent in manifests of earlier releases. */
  needsSecrets: z.boolean().optional(),
  /** How many required items were missing from the backup when it was saved. */
  missingCount: z.number().int(),
  /**
   * Paths at the backup destination. `backups` lists the manifests of the data backups, and `images` lists
   * the image archives.
   */
  backups: z.array(z.string()),
  images: z.array(z.string()),
  storedBytes: z.number(),
  sha256: z.string(),
  tested: z.object({ at: z.iso.datetime(), missingCount: z.number().int() }).optional(),
})
export type DefinitionManifest = z.infer<typeof definitionManifest>

/** `path` is the path of the manifest at the destination. */
export const definitionSummary = definitionManifest.extend({
  destination: z.string(),
  path: z.string(),
  fileProblem: fileProblem.optional(),
  /**
   * The number of data backups and images that this definition needs but that are missing from the
   * destination.
   */
  lostCount: z.number().int(),
  /** True if one of the data backups is empty or much smaller than an earlier backup. */
  hasSizeDrop: z.boolean().optional(),
})
export type DefinitionSummary = z.infer<typeof definitionSummary>
