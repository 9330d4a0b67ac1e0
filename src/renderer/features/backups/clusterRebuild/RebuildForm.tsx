// The form for restoring a cluster, a stack or a lost node from backups. The user chooses a replacement for
// each old node, enters the values of missing secrets, and reviews the restore plan.
import { useQuery } from '@tanstack/react-query'
import type { KeyboardEvent } from 'react'
import type { ActionOf } from '#shared/actions/index.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatList } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { BackupChoices } from './BackupChoices.tsx'
import { MissingSecrets } from './MissingSecrets.tsx'
import { NodeMapping } from './NodeMapping.tsx'
import { RebuildOptions, type RebuildOptionValues } from './RebuildOptions.tsx'
import { UnconnectedNodes } from './UnconnectedNodes.tsx'
import classes from './Rebuild.module.css'

interface RebuildFormProps {
  readonly connectionId: string
  readonly scope: ActionOf<'cluster.rebuild'>['scope']
  readonly onTitle?: (title: string) => void
  readonly onClose: () => void
}

interface RebuildValues {
  /** Maps the key of each old node to the ID of the node that the user chose to replace it. */
  readonly chosenNodes: ReadonlyMap<string, string>
  readonly secretValues: ReadonlyMap<string, string>
  readonly chosenBackups: ReadonlyMap<string, string>
  readonly options: RebuildOptionValues
}

/** Choosing a node or a backup with Enter must not start the restore. */
function keepEnterFromSubmitting(event: KeyboardEvent): void {
  if (event.key !== 'Enter' || !(event.target instanceof HTMLInputElement)) return
  event.preventDefault()
  event.stopPropagation()
}

export function RebuildForm({ scope, ...props }: RebuildFormProps) {
  const { connectionId, onClose } = props
  const client = useClient()
  const proposal = useQuery({
    queryKey: ['rebuildProposal', connectionId, scope],
    queryFn: ({ signal }) => client.rebuild.propose({ connectionId, scope }, { signal }),
    // Never refetch, because the proposed replacement nodes must not change after the user has reviewed them.
    staleTime: 'static',
    gcTime: 0,
  })
  const form = useFormState<RebuildValues>({
    initial: { chosenNodes: new Map(), secretValues: new Map(), chosenBackups: new Map(), options: {} },
  })
  const { chosenNodes, secretValues, chosenBackups, options } = form.values
  if (proposal.data === undefined)
    return (
      <div className={classes.form}>
        {proposal.isFetching ? (
          <LoadingRows label="Reading the backup" rows={3} />
        ) : (
          <ErrorNotice error={errorData(proposal.error)} onRetry={() => void proposal.refetch()} />
        )}
        <DialogFooter submitLabel="Restore" onCancel={onClose} disabled />
      </div>
    )

  const { nodes, secrets, backups = [] } = proposal.data
  // An earlier choice may belong to another cluster backup.
  const backupPaths = Object.fromEntries(
    backups.map(({ key, options, proposed }) => [
      key,
      options.find(({ path }) => path === chosenBackups.get(key))?.path ?? proposed,
    ]),
  )
  const mapping = new Map(
    nodes.flatMap(({ key, proposed }) => {
      const nodeId = chosenNodes.get(key) ?? proposed
      return nodeId === null ? [] : [[key, nodeId] as const]
    }),
  )
  const secretNames = secrets.map(({ name }) => name)
  const enteredSecrets = [...secretValues].filter(
    ([name, value]) => secretNames.includes(name) && value !== '',
  )
  const missingSecretNames = secretNames.filter((name) => !secretValues.get(name))
  return (
    <div className={classes.form}>
      <UnconnectedNodes connectionId={connectionId} nodeIds={[...mapping.values()]} />
      <DraftActionForm
        {...props}
        action={{
          kind: 'cluster.rebuild',
          scope,
          nodes: Object.fromEntries(mapping),
          secrets: Object.fromEntries(enteredSecrets),
          ...(backups.length > 0 && { backups: backupPaths }),
          ...options,
        }}
        masked={{ secrets: enteredSecrets.map(([name]) => name) }}
        confirm="Restore"
        consentLabel="Continue despite these risks"
        isConsentMissing={missingSecretNames.length > 0}
        hasField={false}
      >
        {({ preview }) => (
          <>
            <RebuildOptions
              offers={preview?.rebuildOffers}
              values={options}
              onChange={(next) => form.set({ options: next })}
            />
            {missingSecretNames.length > 0 && (
              <StatusLabel status="warn">
                Enter a value for {formatList(missingSecretNames, 2)} to continue
              </StatusLabel>
            )}
            <div className={classes.form} onKeyDown={keepEnterFromSubmitting}>
              <MissingSecrets
                secrets={secrets}
                values={secretValues}
                onChange={(name, value) => form.set({ secretValues: new Map(secretValues).set(name, value) })}
              />
              <BackupChoices
                choices={backups}
                values={backupPaths}
                onChange={(key, path) => form.set({ chosenBackups: new Map(chosenBackups).set(key, path) })}
              />
              <NodeMapping
                connectionId={connectionId}
                oldNodes={nodes}
                mapping={mapping}
                onChange={(key, nodeId) => form.set({ chosenNodes: new Map(chosenNodes).set(key, nodeId) })}
              />
            </div>
          </>
        )}
      </DraftActionForm>
    </div>
  )
}
