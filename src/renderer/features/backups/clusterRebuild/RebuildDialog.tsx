// A dialog for restoring a cluster or stack. The user chooses a backup destination and then a backup.
import { Button, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { formatList, formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { searchableSelectProps } from '../../../theme/searchableSelectProps.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { DestinationForm } from '../DestinationForm.tsx'
import { useDemoDisabledReason } from '../useBackups.ts'
import {
  containsStack,
  findNewerDefinition,
  formatDefinition,
  proposeDefinition,
} from './selectClusterDefinition.ts'
import { RebuildForm } from './RebuildForm.tsx'
import { MissingHostNote } from '../MissingHostNote.tsx'
import classes from './Rebuild.module.css'

export interface RebuildPreset {
  /** Limits the dialog to this stack. */
  readonly stack?: string | undefined
  readonly backup?: { readonly destination: string; readonly path?: string }
}

interface RebuildDialogProps extends RebuildPreset {
  readonly connectionId: string
  readonly onClose: () => void
}

/** The select value for the whole cluster. It cannot clash with a stack, because stack names cannot contain `*`. */
const EVERYTHING = '*'

export function RebuildDialog({ connectionId, stack, backup, onClose }: RebuildDialogProps) {
  const sources = useSources(connectionId)
  const swarmId = useLiveCluster(connectionId)?.get().connection.swarmId
  const demoBlock = useDemoDisabledReason(connectionId)
  const [choice, setChoice] = useState(backup)
  const [editedDestination, setEditedDestination] = useState<DestinationState | 'new' | null>(null)
  const reload = () => void sources.refetch()
  const disabledFooter = <DialogFooter submitLabel="Restore" onCancel={onClose} disabled />
  if (sources.isFetching || !sources.isSuccess)
    return (
      <div className={classes.form}>
        {sources.isFetching ? (
          <LoadingRows label="Reading the backups" rows={3} />
        ) : (
          <ErrorNotice
            error={errorData(sources.error)}
            title="The backups could not be read."
            onRetry={reload}
          />
        )}
        {disabledFooter}
      </div>
    )

  const { destinations } = sources.data
  const definitions = sources.data.definitions.filter((each) => containsStack(each, stack))
  const name = (choice ?? proposeDefinition(definitions, swarmId, stack))?.destination
  const destination = destinations.find((each) => each.name === name) ?? destinations[0]
  if (editedDestination !== null || destination === undefined)
    return (
      <DestinationForm
        connectionId={connectionId}
        destination={editedDestination === 'new' ? null : editedDestination}
        isForRestore
        onSaved={(saved) => {
          setChoice({ destination: saved })
          setEditedDestination(null)
          reload()
        }}
        onCancel={() => (destination === undefined ? onClose() : setEditedDestination(null))}
      />
    )

  const availableDefinitions = definitions.filter((each) => each.destination === destination.name)
  const definition =
    availableDefinitions.find(({ path }) => path === choice?.path) ??
    proposeDefinition(availableDefinitions, swarmId, stack)
  const { problem } = destination
  const unreadable = destinations
    .filter((each) => each !== destination && each.problem !== null)
    .map((each) => each.name)
  return (
    <div className={classes.form}>
      <div className={classes.destination}>
        <Select
          label="Destination"
          data={destinations.map((each) => each.name)}
          value={destination.name}
          onChange={(next) => next !== null && setChoice({ destination: next })}
          autoFocus
        />
        <DisabledReason reason={demoBlock}>
          <Button variant="default" onClick={() => setEditedDestination(destination)}>
            {destination.encrypted ? 'Edit…' : 'Enter passphrase…'}
          </Button>
        </DisabledReason>
        <DisabledReason reason={demoBlock}>
          <Button variant="default" onClick={() => setEditedDestination('new')}>
            Add…
          </Button>
        </DisabledReason>
      </div>
      <MissingHostNote connectionId={connectionId} />
      {unreadable.length > 0 && (
        <StatusLabel status="warn">
          {formatList(unreadable, 2)} could not be read, and may have newer backups
        </StatusLabel>
      )}
      {problem !== null && (
        <ErrorNotice error={problem} title={`${destination.name} could not be read.`} onRetry={reload} />
      )}
      {problem === null && definition === undefined && (
        <AttentionNotice
          tone="warn"
          title={`${destination.name} has no backup that can recreate ${stack === undefined ? 'a cluster' : `stack ${stack}`}`}
        >
          To restore services, you need a backup of a whole stack or cluster. Its destination must have a
          passphrase. You can restore individual volumes and databases on the Backups page.
        </AttentionNotice>
      )}
      {definition === undefined ? (
        disabledFooter
      ) : (
        <BackupFields
          connectionId={connectionId}
          stack={stack}
          availableDefinitions={availableDefinitions}
          definition={definition}
          onChoose={(path) => setChoice({ destination: destination.name, path })}
          onClose={onClose}
        />
      )}
    </div>
  )
}

function useSources(connectionId: string) {
  const client = useClient()
  return useQuery({
    queryKey: ['rebuildSources', connectionId],
    queryFn: async ({ signal }) => {
      const saved = await client.backups.destinations({ connectionId }, { signal })
      // Request each destination's backups separately. In a combined list, a destination that could not be read
      // would look like a destination without backups.
      const destinations = await Promise.all(
        saved.map((each) =>
          client.backups.definitions({ connectionId, destination: each.name }, { signal }).then(
            (definitions) => ({ ...each, definitions, problem: null }),
            (error: unknown) => ({ ...each, definitions: [], problem: errorData(error) }),
          ),
        ),
      )
      return { destinations, definitions: destinations.flatMap(({ definitions }) => definitions) }
    },
    // Never refetch automatically, because the preselected backup could change while the user reviews the plan.
    staleTime: 'static',
    gcTime: 0,
  })
}

interface BackupFieldsProps extends Omit<RebuildDialogProps, 'backup'> {
  readonly availableDefinitions: readonly DefinitionSummary[]
  readonly definition: DefinitionSummary
  readonly onChoose: (path: string) => void
}

function BackupFields({
  stack: presetStack,
  availableDefinitions,
  definition,
  onChoose,
  ...form
}: BackupFieldsProps) {
  const [selection, setSelection] = useState(EVERYTHING)
  const fixedStack = presetStack ?? definition.stack
  const stack = fixedStack ?? (selection === EVERYTHING ? undefined : selection)
  // Always include the selected stack in the options, even if this backup does not contain it. Otherwise, the
  // selection would silently change to the whole cluster.
  const stacks = [...new Set([...definition.stacks, ...(stack === undefined ? [] : [stack])])]
  const source = { destination: definition.destination, copy: definition.path }
  const newer = findNewerDefinition(availableDefinitions, definition, stack)
  return (
    <>
      <div className={classes.backup}>
        <Select
          label="Backup"
          data={availableDefinitions.map((each) => ({ value: each.path, label: formatDefinition(each) }))}
          value={definition.path}
          onChange={(path) => path !== null && onChoose(path)}
          {...searchableSelectProps}
        />
        <Select
          label="What to restore"
          data={[
            { value: EVERYTHING, label: `Everything (${formatPlural(definition.serviceCount, 'service')})` },
            ...stacks.map((name) => ({ value: name, label: `Stack ${name}` })),
          ]}
          value={stack ?? EVERYTHING}
          onChange={(next) => next !== null && setSelection(next)}
          disabled={fixedStack !== null}
          {...searchableSelectProps}
        />
      </div>
      {newer !== undefined && (
        <StatusLabel status="warn">A newer backup exists: {formatDefinition(newer)}</StatusLabel>
      )}
      <RebuildForm
        // Reset the entered secret values when the user picks a backup of another swarm. Secrets with the same
        // name can have different values there.
        key={definition.swarmId}
        {...form}
        scope={stack === undefined ? { kind: 'cluster', ...source } : { kind: 'stack', ...source, stack }}
      />
    </>
  )
}
