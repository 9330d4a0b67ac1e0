// Saves a destination, creates a rule that backs up all data, and runs that rule once. The rule's first run also
// tests the backups.
import { Button, Select } from '@mantine/core'
import { keepPreviousData, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import type { AutomationRule } from '#shared/state/automation.ts'
import { isAvailable, type DestinationState } from '#shared/storage/backupOverview.ts'
import { capitalize } from '#shared/text/strings.ts'
import { includesType } from '#shared/storage/backup.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useChannelOffer } from '#api/channelOffer.ts'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { appInfoQuery } from '#api/queries.ts'
import { ConsequenceList, splitConsequences } from '#ui/dialog/ConsequenceList.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import { formatBytes, formatList } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { useDialogBlock, useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { TriggerFields } from '../ruleTriggers/TriggerFields.tsx'
import { InitialTriggerContext, useTrigger } from '../ruleTriggers/useTrigger.ts'
import { formatLocation } from './backupLabels.ts'
import { DefinitionFields, RetentionFields, ServiceModeField, TestFields } from './BackupOptionFields.tsx'
import { initialOptions, toRetention, toTestInterval, type BackupAction } from './backupOptions.ts'
import {
  DestinationFailure,
  IncrementalField,
  KindField,
  LocationFields,
  NewPassphraseFields,
} from './DestinationFields.tsx'
import {
  destinationFormOptions,
  findTargetHost,
  isOnOneMachine,
  isIncremental,
  nameDestination,
  toFormValues,
  validateValues,
  type Draft,
} from './destinationValues.ts'
import { ContainerFoldersField } from './ContainerFoldersField.tsx'
import { HostFolderList } from './HostFolderList.tsx'
import { findContainerFolders, findIncludedFolders } from './hostFolders.ts'
import { destinationsQuery, useBackups, useDemoDisabledReason, useIsAdmin, useRules } from './useBackups.ts'
import { useBackupSize } from './useBackupSize.ts'
import { findMachine, SameNodeWarning } from './SameNodeWarning.tsx'
import { useHostName, useOwnName } from './useMachineNames.ts'
import { MissingHostNote } from './MissingHostNote.tsx'
import classes from './Backups.module.css'
import { useHostOffer } from '#api/hostOffer.ts'

export const openSetUpBackups = (connectionId: string): void =>
  openDialog(
    'Set up backups',
    ({ close }) => <SetUpBackupsDialog connectionId={connectionId} onClose={close} />,
    600,
  )

interface SetUpBackupsProps {
  readonly connectionId: string
  readonly onClose: () => void
}

export function SetUpBackupsDialog(props: SetUpBackupsProps) {
  const destinations = useQuery({ ...destinationsQuery(useClient(), props.connectionId), gcTime: 0 })
  const rules = useRules(props.connectionId)
  if (destinations.data !== undefined && rules !== null)
    return (
      <InitialTriggerContext value="schedule">
        <SetUpBackupsForm {...props} destinations={destinations.data} rules={rules} />
      </InitialTriggerContext>
    )
  return (
    <div className={classes.form}>
      {destinations.error === null ? (
        <LoadingRows label="Loading destinations" rows={3} />
      ) : (
        <ErrorNotice error={errorData(destinations.error)} onRetry={() => void destinations.refetch()} />
      )}
      <DialogFooter submitLabel="Start backups" onCancel={props.onClose} disabled />
    </div>
  )
}

/** Cannot clash with a destination's name, which contains no slashes. */
const NEW_DESTINATION = '/new'

type Rule = AutomationRule & { readonly host?: string | undefined }

/** Finds the scheduled rule that does nothing but back up all data to the destination. */
const findRule = (rules: readonly Rule[], destination: string): Rule | undefined =>
  rules
    .toSorted((a, b) => Number(b.on) - Number(a.on))
    .find(
      ({ when, actions: [action, ...others] }) =>
        when.kind === 'schedule' &&
        when.once !== true &&
        others.length === 0 &&
        action?.kind === 'backup.create' &&
        action.destination === destination &&
        action.sources.length === 0 &&
        action.stack === undefined,
    )

interface FormProps extends SetUpBackupsProps {
  readonly destinations: readonly DestinationState[]
  readonly rules: readonly AutomationRule[]
}

function SetUpBackupsForm({ connectionId, destinations, rules, onClose }: FormProps) {
  const client = useClient()
  const hostOffer = useHostOffer()
  const channelOffer = useChannelOffer()
  const queryClient = useQueryClient()
  const { reading } = useBackups(connectionId)
  const isAdmin = useIsAdmin(connectionId)
  const demoBlock = useDemoDisabledReason(connectionId)
  const addBlock = useGlobalRoleBlock() ?? demoBlock
  const [chosen, setChosen] = useState(
    () =>
      (
        destinations.find(({ name }) => findRule(rules, name)) ??
        destinations.find(({ problem, encrypted }) => isAvailable(problem) && encrypted) ??
        destinations[0]
      )?.name ?? NEW_DESTINATION,
  )
  const [createdRules, setCreatedRules] = useState<readonly AutomationRule[]>([])
  const [isChanging, setChanging] = useState(false)
  const isNew = chosen === NEW_DESTINATION
  const destination = destinations.find(({ name }) => name === chosen)
  const form = useFormState({
    initial: { ...toFormValues(null), encrypts: true },
    validate: (values): Validated<Draft | null> =>
      isNew ? validateValues({ ...values, name: 'new' }, { saved: destinations }) : { data: null },
    ...destinationFormOptions,
  })
  const ownName = useOwnName()
  const host = useHostName(connectionId)
  const needsThisComputer =
    destination !== undefined && (form.values.side === 'local' || isOnOneMachine(destination.place))
  const targetHost =
    destination === undefined
      ? findTargetHost(form.values, host)
      : (destination.host ?? (needsThisComputer ? undefined : host))
  const options = useFormState({ initial: { ...initialOptions(undefined), secretValues: isAdmin } })
  const optionProps = { values: options.values, onChange: options.set }
  const trigger = useTrigger()
  const { containerFolders, exclude, meanwhile, secretValues, images } = options.values
  const keep = toRetention(options.values)
  const testEveryDays = toTestInterval(options.values)
  const buildAction = (name: string, encrypted: boolean): BackupAction => ({
    kind: 'backup.create',
    sources: [],
    hostFolders: true,
    ...(containerFolders === true && { containerFolders }),
    ...(exclude.length > 0 && { exclude: [...exclude] }),
    destination: name,
    meanwhile,
    ...(encrypted && secretValues && { secretValues }),
    ...(encrypted && images && { images }),
    keep,
    testEveryDays,
    testVolumes: true,
  })
  const incremental = isIncremental(form.values, destinations)
  const isEncrypted = destination?.encrypted ?? (form.values.encrypts || incremental)
  const action = buildAction(chosen, isEncrypted)
  const knownRules = [...rules, ...createdRules]
  const existingRule = findRule(knownRules, chosen)
  const runsOn = existingRule === undefined ? targetHost : existingRule.host
  const bytes = useBackupSize(connectionId, action)
  const storage = useQuery(appInfoQuery(client)).data?.secrets
  const forgetsSecrets =
    isNew &&
    targetHost === undefined &&
    storage?.persistent === false &&
    (isEncrypted || form.values.kind !== 'folder')
  const warnings = [
    ...useDataWarnings(
      connectionId,
      existingRule?.actions.find((each) => each.kind === 'backup.create') ?? action,
    ),
    ...(isEncrypted
      ? []
      : [toWarning('Services, stack files and secrets are saved only with a passphrase.')]),
    ...(forgetsSecrets
      ? [
          toWarning(
            'You must enter the passphrase or credentials again after each restart.',
            storage.reason ?? '',
          ),
        ]
      : []),
  ]
  const hasServices = useLiveCluster(connectionId)?.get().services.length !== 0
  const isEmpty =
    reading?.ended === true &&
    reading.data.every(
      (each) => each.state === 'unused' || (existingRule === undefined && !includesType(action, each)),
    ) &&
    !(isEncrypted && hasServices)
  const blocked =
    useDialogBlock(connectionId, [action]) ??
    (isNew ? addBlock : null) ??
    (isEmpty ? 'There is nothing to back up yet' : null)
  const isValid =
    existingRule !== undefined || (trigger.when !== null && keep !== undefined && testEveryDays !== undefined)

  // Each step reuses the result of an earlier attempt. The requests are not canceled if the dialog closes.
  const start = async (draft: Draft | null) => {
    const { when } = trigger
    let target = { name: chosen, encrypted: isEncrypted }
    if (draft !== null) {
      const saved = await client.backups.destinations({ connectionId })
      target = await client.backups.saveDestination({
        ...draft,
        ...nameDestination(draft.place, saved, targetHost),
        ...(targetHost !== undefined && { hostOf: connectionId }),
      })
      await queryClient.invalidateQueries(destinationsQuery(client, connectionId))
      setChosen(target.name)
    }
    let rule = findRule(knownRules, target.name)
    if (rule === undefined) {
      if (when === null) return
      const actions = [buildAction(target.name, target.encrypted)]
      rule = await client.automation.add({
        connectionId,
        name: 'Back up all data',
        on: true,
        when,
        actions,
        ...(host !== undefined && targetHost === undefined && { runOn: 'local' }),
      })
      setCreatedRules([...createdRules, rule])
      hostOffer.make(connectionId)
    } else if (!rule.on) await client.automation.change({ id: rule.id, to: { on: true } })
    await client.automation.run({ id: rule.id })
    if (addBlock === null) channelOffer.make()
    onClose()
  }
  const skipsFolders =
    containerFolders !== true && findContainerFolders(action, reading?.data ?? []).length > 0
  const subject = skipsFolders ? 'all data (except container folders)' : 'all data'
  const contents = isEncrypted ? [subject, 'stack files', ...(secretValues ? ['secrets'] : [])] : [subject]
  return (
    <form className={classes.form} onSubmit={form.onSubmit(start)} noValidate>
      <MissingHostNote connectionId={connectionId} />
      {destinations.length > 0 && (
        <Select
          label="Save to"
          description={destination && formatLocation(destination, ownName)}
          inputWrapperOrder={['label', 'input', 'description']}
          data={[
            ...destinations.map(({ name }) => ({ value: name, label: name })),
            { value: NEW_DESTINATION, label: 'A new destination', disabled: addBlock !== null },
          ]}
          value={chosen}
          onChange={(name) => setChosen(name ?? chosen)}
          autoFocus
        />
      )}
      {isNew && (
        <>
          <KindField form={form} />
          <LocationFields
            connectionId={connectionId}
            host={host}
            form={form}
            isNew
            autoFocus={!form.isDirty}
          />
          <IncrementalField form={form} incremental={incremental} />
          <NewPassphraseFields form={form} isRequired={incremental} />
        </>
      )}
      {destination && (
        <SameNodeWarning connectionId={connectionId} machine={findMachine(destination, ownName)} />
      )}
      {existingRule === undefined && (
        <ContainerFoldersField scope={action} data={reading?.data ?? []} onChange={options.set} />
      )}
      <ConsequenceList label="Warnings" items={warnings} />
      {existingRule === undefined ? (
        <div className={classes.summary}>
          <p>
            {capitalize(trigger.values.text)}: {formatList(contents)}
            {bytes !== null && bytes > 0 && ` (${formatBytes(bytes)})`}.{keep && ` Keeps ${keep.copies}.`}
          </p>
          {!isChanging && (
            <Button size="xs" variant="subtle" onClick={() => setChanging(true)}>
              Change
            </Button>
          )}
        </div>
      ) : (
        <p>
          The rule “{existingRule.name}” will {existingRule.on ? 'run' : 'be turned on and run'} now. You can
          edit it on the Automation page.
        </p>
      )}
      {existingRule === undefined && isChanging && (
        <>
          <TriggerFields trigger={trigger} isCompact />
          <RetentionFields {...optionProps} label="Backups to keep" />
          <HostFolderList
            connectionId={connectionId}
            folders={findIncludedFolders(action, reading?.data ?? [])}
            exclude={exclude}
            onChange={(next) => options.set({ exclude: next })}
            error={null}
          />
          <ServiceModeField {...optionProps} />
          {isEncrypted && <DefinitionFields {...optionProps} isAdmin={isAdmin} />}
          <TestFields {...optionProps} hasTests />
        </>
      )}
      <DestinationFailure
        form={form}
        title="The backups were not started."
        onRetry={() => form.submit(start)}
      />
      <DialogFooter
        submitLabel="Start backups"
        onCancel={onClose}
        disabled={blocked !== null || !isValid}
        isPending={form.isPending}
        note={
          blocked ??
          (runsOn === undefined ? 'Backups run while Swarmdeck is running.' : `Backups run on ${runsOn}.`)
        }
      />
    </form>
  )
}

const toWarning = (text: string, detail = '') => ({ tone: 'warn', text, detail }) as const

/** Lists the data that the backup cannot read, and the services that it interrupts. */
function useDataWarnings(connectionId: string, { containerFolders, exclude, meanwhile }: BackupAction) {
  const client = useClient()
  const action: BackupAction = {
    kind: 'backup.create',
    sources: [],
    hostFolders: true,
    containerFolders,
    destination: NEW_DESTINATION,
    exclude,
    meanwhile,
  }
  const { data = [] } = useQuery({
    queryKey: ['backupData', connectionId, action],
    queryFn: ({ signal }) => client.backups.previewData({ connectionId, action }, { signal }),
    placeholderData: keepPreviousData,
    gcTime: 0,
  })
  return splitConsequences(data).warnings
}
