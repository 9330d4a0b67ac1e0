// Edits all of a service's settings in one form. Only the changed settings are sent.
import { Button, Kbd, TextInput } from '@mantine/core'
import { useDebouncedValue, useHotkeys } from '@mantine/hooks'
import { IconSearch } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { useNavigate } from 'react-router'
import { commandLine, type ActionInput } from '#shared/actions/index.ts'
import { getPath, recordOf, type Json } from '#shared/util/json.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { getUneditableFields, withSetting, type SpecNames } from '#shared/services/serviceSettings.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster, useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { serviceInspectQuery } from '#api/queries.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { ChangedSettings } from '#ui/dialog/ChangedSettings.tsx'
import { useIsJsonView } from '#ui/page/JsonSwitch.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import typography from '#ui/typography.module.css'
import { UpgradeButton } from '../../databases/UpgradeButton.tsx'
import { usePreview, useRunActions } from '../../actions/ActionForm.tsx'
import { RiskNotice, omitRiskError, useRiskConsent } from '../../actions/RiskNotice.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { describeDraftStorage, DraftNotice } from '../../drafts/DraftNotice.tsx'
import { useFormDraft } from '../../drafts/useDraft.ts'
import { CommandSection, ImageSection } from './BasicsSection.tsx'
import { SecretsAndConfigsSection } from './SecretsAndConfigsSection.tsx'
import { matchesQuery, FormPageContext, useFormPage, type FormPageState } from './formPageContext.ts'
import { focusFirstError } from './focusFirstError.ts'
import { FormSection } from './FormSection.tsx'
import { LoggingSection } from './LoggingSection.tsx'
import { MountsSection } from './MountsSection.tsx'
import { PreviewPanel } from './PreviewPanel.tsx'
import { EnvironmentSection, LabelsSection } from './KeyValueSections.tsx'
import { NetworksSection, PlacementSection, ResourcesSection } from './PlacementSections.tsx'
import { HealthSection, RestartSection, RollbackSection, UpdateSection } from './PolicySections.tsx'
import { PortsSection } from './PortsSection.tsx'
import { withConstraint } from './serviceEdits.ts'
import { SpecPreview } from './SpecPreview.tsx'
import { StackFileDiff } from '../../actions/StackFileDiff.tsx'
import { usePeakUsage } from './usePeakUsage.ts'
import { useServiceEdit, type ServiceEditDraft } from './useServiceEdit.ts'
import { useSpecReferences } from './useSpecReferences.ts'
import { useSendWithStorage, useStorageNode } from './useStorageNode.tsx'
import classes from './ServiceForm.module.css'

export function ServiceEditor({ service }: { readonly service: Service }) {
  const connectionId = useConnectionId()
  const query = useQuery(serviceInspectQuery(useClient(), connectionId, service.id))
  const names = useSpecReferences()
  const spec = getPath(query.data, 'Spec')
  const currentSpec = useMemo(() => recordOf(spec), [spec])
  if (query.error !== null) {
    return (
      <ErrorNotice
        error={errorData(query.error)}
        title={`Could not load the settings for ${service.name}.`}
        onRetry={() => void query.refetch()}
      />
    )
  }
  if (spec === undefined) return <LoadingRows label="Loading settings" rows={8} />
  return <Editor service={service} live={currentSpec} names={names} />
}

interface EditorProps {
  readonly service: Service
  readonly live: Json
  readonly names: SpecNames
}

function Editor({ service, live: currentSpec, names }: EditorProps) {
  const { connection, networks, nodes } = useCluster()
  const navigate = useNavigate()
  const edit = useServiceEdit(currentSpec, names)
  const formDraft = useFormDraft<ServiceEditDraft>(
    { connectionId: connection.id, form: 'service', subject: service.id },
    edit.draft,
    edit.restore,
  )
  const draftStatus = describeDraftStorage(formDraft.state)
  const peaks = usePeakUsage(service.id)
  const { form, changes: entered, errors, marks, conflicts } = edit
  const storage = useStorageNode(
    useMemo(
      () =>
        entered.some(({ field }) => field === 'mounts')
          ? { service: service.name, changes: [...entered] }
          : null,
      [entered, service.name],
    ),
  )
  const changes = useMemo(
    () => withConstraint(entered, storage.constraint, currentSpec, names),
    [entered, storage.constraint, currentSpec, names],
  )
  // False would also withhold the credentials that a new image gets by default.
  const withRegistryAuth = form.values.withRegistryAuth || undefined
  const [query, setQuery] = useState('')
  const isJson = useIsJsonView()
  const serviceUrl = address.service(connection.id, service.name)

  const action = useMemo<ActionInput | null>(
    () =>
      changes.length === 0
        ? null
        : {
            kind: 'service.edit',
            service: service.name,
            changes: [...changes],
            withRegistryAuth,
            stackFile: true,
          },
    [changes, service.name, withRegistryAuth],
  )
  const [debouncedAction] = useDebouncedValue(action, 300)
  const hasErrors = Object.keys(errors).length > 0
  const canPreview = debouncedAction !== null && conflicts === 0
  const { preview, error } = usePreview(
    connection.id,
    useMemo(() => (debouncedAction === null ? [] : [debouncedAction]), [debouncedAction]),
    canPreview,
  )

  const run = useRunActions(connection.id, () => {
    formDraft.finish()
    void navigate(serviceUrl)
  })
  const currentPreview = changes.length === 0 ? null : preview
  const consent = useRiskConsent(currentPreview, changes.length === 0 ? null : run.error)
  const isFailing =
    consent.risks.length > 0 || currentPreview?.consequences.some(({ tone }) => tone === 'bad') === true
  const failure = omitRiskError(run.error) ?? error
  const blocked = useDisabledReason()
  const disabledReason =
    blocked ??
    (conflicts > 0
      ? 'Resolve the conflicting changes first'
      : changes.length === 0 && !hasErrors
        ? 'No changes to save'
        : consent.isMissing
          ? 'Confirm the risk first'
          : null)
  const send = useSendWithStorage(storage, () => {
    if (disabledReason !== null || run.busy || action?.kind !== 'service.edit') return
    run.run([consent.apply({ ...action, stackFile: currentPreview?.stackFile && true })])
  })
  const submit = form.onSubmit(send.request, (errors) => focusFirstError(form, errors))
  useHotkeys([['mod+Enter', () => submit()]], [])

  const invalidPaths = Object.keys(form.errors).join(' ')
  const pageState = useMemo<FormPageState>(
    () => ({
      isNew: false,
      query: query.trim(),
      marks,
      invalidPaths: invalidPaths.split(' '),
      values: form.values,
    }),
    [query, marks, invalidPaths, form.values],
  )
  return (
    <form
      className={`${classes.page} ${classes.inTab}`}
      onSubmit={submit}
      noValidate
      aria-label={`Settings of ${service.name}`}
    >
      <DraftNotice {...formDraft} />
      <div className={classes.columns}>
        <div className={classes.panel}>
          <div className={classes.bar}>
            <h2>Settings</h2>
            <span className={classes.hint} title={draftStatus}>
              {draftStatus}
            </span>
            <TextInput
              aria-label="Find a setting"
              placeholder="Find a setting"
              w={150}
              leftSection={<IconSearch size={14} stroke={1.6} aria-hidden />}
              value={query}
              onChange={(event) => setQuery(event.currentTarget.value)}
              // Enter in the search field must not submit the form.
              onKeyDown={(event) => event.key === 'Enter' && !event.ctrlKey && event.preventDefault()}
            />
            <Button
              variant="subtle"
              flex="none"
              disabled={changes.length === 0 && !hasErrors}
              onClick={edit.undoAll}
            >
              Undo all
            </Button>
          </div>
          <div className={classes.scroll}>
            {isJson ? (
              <SpecPreview
                before={currentSpec}
                after={changes.reduce((spec, each) => withSetting(spec, each, names), currentSpec)}
              />
            ) : (
              <FormPageContext value={pageState}>
                <ImageSection form={form} image={service.image.replace(/@.*$/, '')} />
                <EnvironmentSection form={form} />
                <PortsSection form={form} />
                <MountsSection form={form} />
                <SecretsAndConfigsSection form={form} names={names} />
                <NetworksSection form={form} networks={networks} />
                <ResourcesSection form={form} peaks={peaks} />
                <PlacementSection form={form} nodes={nodes} />
                <UpdateSection form={form} />
                <RollbackSection form={form} />
                <HealthSection form={form} />
                <LabelsSection form={form} />
                <RestartSection form={form} />
                <CommandSection form={form} />
                <LoggingSection form={form} />
                <OtherSettings live={currentSpec} />
              </FormPageContext>
            )}
          </div>
        </div>
        {changes.length === 0 ? (
          <PreviewPanel title="No changes yet" detail="Your changes and their effects will appear here." />
        ) : currentPreview === null ? (
          <PreviewPanel title="Loading preview…">{storage.field}</PreviewPanel>
        ) : (
          <PreviewPanel
            title={isFailing ? 'Changes' : currentPreview.settings?.headline}
            detail={isFailing ? undefined : currentPreview.settings?.detail}
            consequences={[...storage.warnings, ...currentPreview.consequences]}
            details={
              <>
                {currentPreview.stackFile && <StackFileDiff {...currentPreview.stackFile} />}
                <p className={typography.note}>{currentPreview.note}</p>
              </>
            }
          >
            {storage.field}
            <ChangedSettings fields={currentPreview.settings?.changed ?? []} />
          </PreviewPanel>
        )}
      </div>
      <footer className={classes.footer}>
        <RiskNotice connectionId={connection.id} consent={consent} />
        {failure !== null && (
          <ErrorNotice
            title={`${service.name} cannot be updated.`}
            error={failure}
            action={error !== null && <UpgradeButton connectionId={connection.id} error={error} />}
          />
        )}
        <div className={classes.actions}>
          <div className={classes.command}>
            {changes.length === 0 ? (
              <p className={typography.note}>
                The docker command will appear here. Press <Kbd>Ctrl</Kbd> <Kbd>Enter</Kbd> to update the
                service.
              </p>
            ) : (
              <CommandLine
                commands={commandLine({
                  kind: 'service.edit',
                  service: service.name,
                  changes: [...changes],
                  withRegistryAuth,
                })}
              />
            )}
          </div>
          <Button
            variant="default"
            size="md"
            onClick={() => {
              formDraft.cancel(() => void navigate(address.editService(connection.id, service.name)))
              void navigate(serviceUrl)
            }}
          >
            Cancel
          </Button>
          <DisabledReason reason={disabledReason}>
            <Button
              type="submit"
              size="md"
              loading={run.busy || send.isWaiting}
              {...(isFailing && { color: 'red' })}
            >
              {`Update ${service.name}${isFailing ? ' anyway' : ''}`}
            </Button>
          </DisabledReason>
        </div>
      </footer>
    </form>
  )
}

/** Shows the settings that the form cannot edit, as read-only JSON. */
function OtherSettings({ live: currentSpec }: { readonly live: Json }) {
  const uneditableFields = getUneditableFields(currentSpec)
  if (Object.keys(uneditableFields).length === 0) return null
  return (
    <FormSection title="Other settings" fields={[]} summary="not editable here; kept unchanged">
      <OtherJson text={JSON.stringify(uneditableFields, null, 2)} />
    </FormSection>
  )
}

function OtherJson({ text }: { readonly text: string }) {
  const { query } = useFormPage()
  return (
    <pre
      className={`${classes.json ?? ''} ${classes.mono ?? ''}`}
      data-setting
      hidden={!matchesQuery(query, text)}
    >
      {text}
    </pre>
  )
}
