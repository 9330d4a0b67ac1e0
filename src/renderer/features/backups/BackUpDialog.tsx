// Dialog for running a backup, scheduling a backup or editing a backup rule.
import { Button, Checkbox, MultiSelect, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState, type ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import { isLeftOut, matchesSource, type DataSource } from '#shared/storage/backup.ts'
import { isAvailable, type DataWithBackups } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { searchableSelectProps } from '../../theme/searchableSelectProps.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { sourceName } from './backupLabels.ts'
import { DefinitionFields, RetentionFields, ServiceModeField, TestFields } from './BackupOptionFields.tsx'
import {
  initialOptions,
  toRetention,
  toTestInterval,
  type BackupAction,
  type BackupOptions,
} from './backupOptions.ts'
import { DestinationForm } from './DestinationForm.tsx'
import { ContainerFoldersField } from './ContainerFoldersField.tsx'
import { HostFolderList } from './HostFolderList.tsx'
import { addFolders, findIncludedFolders, findSkippedFolders } from './hostFolders.ts'
import { HostFolderOffer } from './SkippedHostFolders.tsx'
import { useBackups, useDemoDisabledReason, useIsAdmin } from './useBackups.ts'
import classes from './Backups.module.css'

export type BackupSelection =
  /**
   * An empty `sources` list selects all volumes, host folders and databases, except those that a label excludes from
   * backups.
   */
  | { readonly kind: 'sources'; readonly sources: readonly DataSource[] }
  | { readonly kind: 'services'; readonly names: readonly string[] }
  | { readonly kind: 'stack'; readonly name: string }

export interface BackUpDialogProps {
  readonly connectionId: string
  readonly selection: BackupSelection
  readonly control: DialogControl
  /** If set, the dialog edits this backup rule instead of running a backup. */
  readonly editing?: EditedRule
}

interface EditedRule {
  readonly rule: Pick<AutomationState, 'id' | 'nextAt'>
  readonly action: BackupAction
  /** The stacks that the backup can be limited to. */
  readonly stacks: readonly string[]
  readonly onApply: (action: BackupAction) => void
}

export function describeSelection(selection: BackupSelection): string {
  if (selection.kind === 'stack') return selection.name
  const names = selection.kind === 'services' ? selection.names : selection.sources.map(sourceName)
  const [first = 'all data'] = names
  return names.length < 2 ? first : `${names.length} ${selection.kind === 'services' ? 'services' : 'items'}`
}

const isSelected = (
  selection: BackupSelection,
  { stack, services, state, excluded }: DataWithBackups,
): boolean =>
  state !== 'unused' &&
  (selection.kind === 'stack'
    ? stack === selection.name && !excluded
    : selection.kind === 'services' && services.some((name) => selection.names.includes(name)))

const sourceLabel = (source: DataSource): string =>
  source.kind === 'volume' ? `${source.volume} on ${source.node}` : `${source.service} (database)`

interface BackupValues extends BackupOptions {
  /** The name of the backup destination that the user selected, or null to use the default destination. */
  readonly chosen: string | null
  readonly sources: readonly DataSource[]
  readonly stack: string | undefined
  /** Undefined for a rule from an earlier release, until the user adds the folders. */
  readonly hostFolders: boolean | undefined
  readonly deletesOlder: boolean
}

export function BackUpDialog({ connectionId, selection, control, editing }: BackUpDialogProps) {
  const initial = editing?.action
  const { reading, error, refresh } = useBackups(connectionId)
  const demoBlock = useDemoDisabledReason(connectionId)
  const isAdmin = useIsAdmin(connectionId)
  const options = initialOptions(initial)
  const [isAdding, setAdding] = useState(false)
  const form = useFormState<BackupValues>({
    initial: {
      chosen: initial?.destination || null,
      sources: initial?.sources ?? [],
      stack: initial?.stack,
      hostFolders: initial === undefined || initial.hostFolders,
      deletesOlder: false,
      ...options,
      secretValues: isAdmin ? options.secretValues : initial?.secretValues === true,
    },
  })
  const { chosen, sources, stack, containerFolders, exclude, meanwhile, deletesOlder, copies, days } =
    form.values
  const [isRule, setRule] = useState(editing !== undefined)
  const destinations = reading?.destinations ?? []
  const selectedSources = useMemo(() => {
    if (initial !== undefined) return sources
    if (selection.kind === 'sources') return selection.sources
    return (reading?.data ?? []).filter((each) => isSelected(selection, each)).map(({ source }) => source)
  }, [initial, sources, selection, reading])
  const includedSources = useMemo(() => {
    const leftOut =
      reading?.data.filter(
        (each) => each.hostPath !== undefined && isLeftOut({ ...each, excluded: false }, exclude),
      ) ?? []
    return selectedSources.filter((source) => !leftOut.some((each) => matchesSource(source, each)))
  }, [selectedSources, reading, exclude])
  // An empty list of sources would select all data.
  const isAllLeftOut =
    selection.kind !== 'stack' && selectedSources.length > 0 && includedSources.length === 0
  // A rule that the user changes from selected data to all data includes host folders, like a new rule.
  const isWidened = initial !== undefined && initial.sources.length > 0 && sources.length === 0
  const hostFolders = form.values.hostFolders ?? (isWidened || undefined)
  // The selected services that have no volume or database. The action names them so that its preview and
  // result can report that they have nothing to back up.
  const reportedServices = useMemo(() => {
    if (selection.kind !== 'services') return []
    const servicesWithData = new Set(
      reading?.data.flatMap((each) => (isSelected(selection, each) ? each.services : [])),
    )
    return selection.names.filter((name) => !servicesWithData.has(name))
  }, [selection, reading])
  // Backing up services requires the full list of their volumes, so wait until every node has responded.
  const areSourcesLoaded =
    selection.kind === 'sources' ||
    reading?.ended === true ||
    (selection.kind === 'stack' && selectedSources.length > 0)
  const defaultDestination =
    destinations.find(({ problem, copies: count }) => isAvailable(problem) && count > 0) ?? destinations[0]
  const destination = chosen ?? defaultDestination?.name ?? ''
  // If the destination is not in the list, infer encryption from `secretValues` and `images`, which both
  // require it. Otherwise, saving the rule would turn those options off.
  const isEncrypted =
    destinations.find(({ name }) => name === destination)?.encrypted ??
    Boolean(initial?.secretValues || initial?.images)
  const includesClusterDefinition =
    isEncrypted && (selection.kind === 'stack' || selectedSources.length === 0)
  const secretValues = (includesClusterDefinition && form.values.secretValues) || undefined
  const images = (includesClusterDefinition && form.values.images) || undefined
  const keep = useMemo(() => toRetention({ copies, days }), [copies, days])
  const hasRetention = isRule || deletesOlder
  const testInterval = toTestInterval(form.values)
  const isValid =
    destination !== '' &&
    !isAllLeftOut &&
    (keep !== undefined || !hasRetention) &&
    (testInterval !== undefined || !isRule)
  const backup = useMemo(
    (): BackupAction => ({
      kind: 'backup.create',
      // Pass the stack name instead of its current volumes and databases, so that a rule also backs up volumes
      // that are added later.
      ...(selection.kind === 'stack'
        ? { sources: [], stack: selection.name }
        : { sources: [...(isAllLeftOut ? selectedSources : includedSources)] }),
      hostFolders,
      containerFolders,
      exclude: exclude.length === 0 ? undefined : [...exclude],
      ...(reportedServices.length === 0 ? {} : { reportedServices }),
      destination,
      meanwhile,
      secretValues,
      images,
    }),
    [
      selection,
      selectedSources,
      includedSources,
      isAllLeftOut,
      hostFolders,
      containerFolders,
      exclude,
      reportedServices,
      destination,
      meanwhile,
      secretValues,
      images,
    ],
  )
  // Omit the retention policy (`keep`) when previewing a new rule, which has no old backups to delete yet.
  const actions = useMemo<readonly [ActionInput]>(
    () => [deletesOlder && !isRule ? { ...backup, keep } : backup],
    [backup, deletesOlder, isRule, keep],
  )
  const ruleAction = { ...initial, ...backup, ...(editing && { stack }), keep, testEveryDays: testInterval }
  // When editing a rule, show the form even if loading failed, because the cluster may be unreachable.
  if (reading === null && (editing === undefined || error === null))
    return error === null ? (
      <LoadingRows label="Looking for data and destinations" rows={3} />
    ) : (
      <ErrorNotice error={error} title="The data could not be read." onRetry={refresh} />
    )
  if (isAdding || (destinations.length === 0 && !chosen))
    return (
      <div className={classes.form}>
        <p className={classes.intro}>First, choose where to store backups.</p>
        <DestinationForm
          connectionId={connectionId}
          destination={null}
          onSaved={(name) => {
            form.set({ chosen: name })
            setAdding(false)
            refresh()
          }}
          onCancel={() => (destinations.length === 0 ? control.close() : setAdding(false))}
        />
      </div>
    )
  if (!areSourcesLoaded) return <LoadingRows label="Looking for data" rows={3} />
  if (reading !== null && selection.kind === 'services' && selectedSources.length === 0) {
    const unsupported = reading.unsupported
      .filter((mount) => selection.names.includes(mount.service))
      .map(({ service, target }) => `${service} at ${target}`)
    const unreadableNodes = reading.nodes.flatMap(({ hostname, error: failure }) =>
      failure === null ? [] : hostname,
    )
    return (
      <div className={classes.form}>
        <p className={classes.intro}>
          No volume, host folder or database was found for {describeSelection(selection)}.
          {unreadableNodes.length > 0 &&
            ` The volumes on ${unreadableNodes.join(', ')} could not be read, so data stored there is not listed.`}
          {unsupported.length > 0 &&
            ` These mounts are not supported, so their data is not backed up: ${unsupported.join(', ')}.`}
        </p>
        <div className={classes.footer}>
          <span className={classes.note} />
          <Button variant="default" size="md" onClick={control.close} data-autofocus>
            Close
          </Button>
        </div>
      </div>
    )
  }
  const hasSource = (kind: DataSource['kind']): boolean =>
    selectedSources.length === 0 || selectedSources.some((source) => source.kind === kind)
  const names = [...new Set([...destinations.map(({ name }) => name), destination])]
  // List everything that the rule backs up, even volumes and databases that no longer exist, so that the
  // user can deselect them.
  const choices = new Map(
    [
      ...(initial?.sources ?? []),
      ...(reading?.data ?? []).flatMap(({ state, source }) => (state === 'unused' ? [] : source)),
    ].map((source) => [sourceLabel(source), source]),
  )
  const scope = { ...ruleAction, sources: selection.kind === 'stack' ? [] : [...selectedSources] }
  const skippedFolders = findSkippedFolders(scope, reading?.data ?? [])
  const optionProps = { values: form.values, onChange: form.set }
  const fields = (
    <div className={classes.form}>
      {initial !== undefined && (
        <MultiSelect
          label="Data"
          data={[...choices.keys()]}
          value={sources.map(sourceLabel)}
          onChange={(labels) => form.set({ sources: labels.flatMap((label) => choices.get(label) ?? []) })}
          placeholder={sources.length > 0 ? '' : 'All data'}
          searchable
        />
      )}
      {editing !== undefined && sources.length === 0 && (
        <Select
          label="Stack"
          placeholder="All stacks"
          data={[...new Set([...editing.stacks, ...(stack === undefined ? [] : [stack])])]}
          value={stack ?? null}
          onChange={(value) => form.set({ stack: value ?? undefined })}
          clearable
          clearButtonProps={{ 'aria-label': 'Back up all stacks' }}
          {...searchableSelectProps}
        />
      )}
      <div className={classes.inlineRow}>
        <Select label="Destination" data={names} {...form.field('chosen')} value={destination} autoFocus />
        <DisabledReason reason={demoBlock}>
          <Button variant="default" onClick={() => setAdding(true)}>
            New destination…
          </Button>
        </DisabledReason>
      </div>
      <ContainerFoldersField scope={scope} data={reading?.data ?? []} onChange={form.set} />
      <HostFolderList
        connectionId={connectionId}
        folders={findIncludedFolders(scope, reading?.data ?? [])}
        exclude={exclude}
        onChange={(next) => form.set({ exclude: next })}
        error={isAllLeftOut ? 'Select at least one folder.' : null}
      />
      {skippedFolders.length > 0 && (
        <div className={classes.offer}>
          <HostFolderOffer
            connectionId={connectionId}
            subject="This rule"
            skipped={skippedFolders}
            onAdd={() => form.set(addFolders(scope, skippedFolders))}
          />
        </div>
      )}
      {isRule && <RetentionFields {...optionProps} label="Backups to keep" />}
    </div>
  )
  const details = (
    <div className={classes.form}>
      {hasSource('volume') && <ServiceModeField {...optionProps} />}
      {includesClusterDefinition && <DefinitionFields {...optionProps} isAdmin={isAdmin} />}
      {!isRule && <Checkbox label="Delete older manual backups" {...form.checkbox('deletesOlder')} />}
      {!isRule && deletesOlder && <RetentionFields {...optionProps} label="Manual backups to keep" />}
      {isRule && (
        <TestFields {...optionProps} hasTests={hasSource('database') || initial?.testVolumes === true} />
      )}
    </div>
  )
  if (editing !== undefined)
    return (
      <RuleForm
        connectionId={connectionId}
        edited={{ ...editing, action: ruleAction }}
        isValid={isValid}
        onClose={control.close}
        fields={
          <>
            {fields}
            {details}
          </>
        }
      />
    )
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      ruleActions={[ruleAction]}
      onLater={setRule}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Back up ${describeSelection(selection)}`}
      provisional={`Back up ${describeSelection(selection)}`}
      isReady={isValid}
      details={details}
      showDetails={isRule ? testInterval === undefined : deletesOlder && keep === undefined}
    >
      {fields}
    </ActionForm>
  )
}

interface RuleFormProps {
  readonly connectionId: string
  readonly edited: EditedRule
  readonly isValid: boolean
  readonly onClose: () => void
  readonly fields: ReactNode
}

function RuleForm({
  connectionId,
  edited: { rule, action, onApply },
  isValid,
  onClose,
  fields,
}: RuleFormProps) {
  const client = useClient()
  const input = { connectionId, ruleId: rule.id, nextAt: rule.nextAt, action }
  const { data, error, isPending } = useQuery({
    queryKey: ['backupRetention', input],
    queryFn: ({ signal }) => client.backups.previewRetention(input, { signal }),
    enabled: isValid,
    retry: false,
    gcTime: 0,
  })
  // A failed preview is only a warning, so that a rule can be edited while its cluster or backup destination
  // is unreachable.
  const deletions =
    error === null
      ? data
      : ({
          tone: 'warn',
          text: 'Could not determine which backups the next run would delete.',
          detail: errorData(error).message,
        } as const)
  return (
    <ConfirmForm
      onClose={onClose}
      onConfirm={() => onApply(action)}
      confirm="Apply"
      note="Nothing changes until you save the rule."
      consequences={deletions === undefined ? [] : [deletions]}
      waiting={!isValid || isPending}
      fields={fields}
      hasField
    >
      {isValid && isPending && <LoadingRows label="Checking which backups would be deleted" rows={1} />}
    </ConfirmForm>
  )
}
