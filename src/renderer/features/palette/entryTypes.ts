// Types and group names shared by the modules that build command palette entries.
import type { ActionInput } from '#shared/actions/index.ts'
import type { TerminalTarget } from '#shared/model/containers/terminal.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import type { Status } from '#ui/status/status.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { PageControl } from './revealControl.ts'

export type PaletteEffect =
  | ({ readonly kind: 'open'; readonly to: string } & PageControl)
  | { readonly kind: 'connection'; readonly dialog: 'edit' | 'remove'; readonly connection: Connection }
  | { readonly kind: 'act'; readonly connectionId: string; readonly action: ActionInput }
  | { readonly kind: 'command'; readonly command: PaletteCommand }
  | { readonly kind: 'terminal'; readonly connectionId: string; readonly target: TerminalTarget }
  /** Starts the setup wizard for a new swarm. */
  | { readonly kind: 'setUp' }

export type PaletteCommand = 'demo' | 'add' | 'manual' | 'schemeAuto' | 'schemeLight' | 'schemeDark'

export interface PaletteEntry {
  readonly id: string
  readonly group: string
  readonly label: string
  /** Secondary text, usually the cluster name. */
  readonly note: string
  readonly status: Status | null
  readonly effect: PaletteEffect
  /** The keyboard shortcut that does the same as this entry. */
  readonly keys?: readonly string[]
}

export type PaletteClusterState = Pick<
  ClusterSnapshot,
  'connection' | 'info' | 'nodes' | 'services' | 'networks' | 'tasksByNode' | 'tasksByService' | 'problem'
>

/**
 * The names of the secrets, configs, volumes and automation rules in the current cluster. The cluster state does not include
 * these objects, so the palette loads their names separately.
 */
export interface ExtraObjectNames {
  readonly secrets: readonly string[]
  readonly configs: readonly string[]
  readonly volumes: readonly string[]
  readonly variables?:
    | ReadonlyArray<{ readonly service: string; readonly name: string; readonly value: string }>
    | undefined
  readonly rules?: ReadonlyArray<{ readonly id: string; readonly name: string }> | null
}

export const actionsGroup = 'Actions'
export const terminalsGroup = 'Terminals'

/** Adds an entry to the results. An entry with a lower `distance` matches better and is listed earlier. */
export type AddEntry = (entry: PaletteEntry, distance: number) => void
