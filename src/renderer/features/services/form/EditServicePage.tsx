// Edits all of a service's settings in one form. Only the changed settings are sent.
import { Button, Kbd, SegmentedControl, TextInput } from '@mantine/core'
import { useDebouncedValue, useHotkeys } from '@mantine/hooks'
import { IconArrowBackUp, IconSearch } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useRef, useState } from 'react'
import { Link, useNavigate, useParams } from 'react-router'
import { commandLine, type ActionInput } from '../../../../shared/actions/index.ts'
import { at, recordOf, type Json } from '../../../../shared/util/json.ts'
import type { Service } from '../../../../shared/model/service.ts'
import { unshownIn, withSetting, type SpecNames } from '../../../../shared/services/serviceSettings.ts'
import { address } from '../../../api/addresses.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { serviceOf, useCluster, useConnectionId } from '../../../api/cluster.ts'
import { errorData } from '../../../api/followStream.ts'
import { serviceInspectQuery } from '../../../api/queries.ts'
import { CommandLine } from '../../../ui/CommandLine.tsx'
import { DetailHead } from '../../../ui/DetailHead.tsx'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { EmptyState } from '../../../ui/EmptyState.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { ChangedSettings } from '../../../ui/ChangedSettings.tsx'
import { formatPlural } from '../../../ui/format.ts'
import { LoadingRows } from '../../../ui/LoadingRows.tsx'
import { Pill } from '../../../ui/Pill.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { serviceStatus } from '../../../ui/status.ts'
import typography from '../../../ui/typography.module.css'
import { RaiseInstead } from '../../databases/RaiseInstead.tsx'
import { usePreview, useRunActions } from '../../actions/ActionForm.tsx'
import { DataRiskNotice, unlessDataRisk, useDataConsent } from '../../actions/DataRiskNotice.tsx'
import { unasked } from '../../actions/unasked.ts'
import { useBlocked } from '../../actions/useBlocked.ts'
import { CommandSection, ImageSection } from './BasicsSection.tsx'
import { FilesSection } from './FilesSection.tsx'
import { finds, FormFrameContext, useFormFrame, type FormFrame } from './formFrame.ts'
import { focusFirst } from './focusFirst.ts'
import { FormSection } from './FormSection.tsx'
import { LeaveQuestion } from './LeaveQuestion.tsx'
import { LoggingSection } from './LoggingSection.tsx'
import { MountsSection } from './MountsSection.tsx'
import { Consequences, OutcomePanel } from './Outcome.tsx'
import { EnvironmentSection, LabelsSection } from './PairsSection.tsx'
import { NetworksSection, PlacementSection, ResourcesSection } from './PlacementSection.tsx'
import { HealthSection, RestartSection, RollbackSection, UpdateSection } from './PolicySections.tsx'
import { PortsSection } from './PortsSection.tsx'
import { SpecAfter } from './SpecAfter.tsx'
import { StackFileChoice } from '../../actions/StackFileChoice.tsx'
import { usePeaks } from './usePeaks.ts'
import { useServiceEdit } from './useServiceEdit.ts'
import { useSpecNames } from './useSpecNames.ts'
import { NoService } from '../NoService.tsx'
import classes from './ServiceForm.module.css'

export function EditServicePage() {
  const { service: reference = '' } = useParams()
  const picture = useCluster()
  const service = serviceOf(picture, reference)
  if (service === null) {
    return <NoService reference={reference} />
  }
  const { connection } = picture
  if (connection.readOnly) {
    return (
      <EmptyState
        isPage
        title={`${service.name} cannot be edited`}
        action={
          <Button component={Link} to={address.service(connection.id, service.name)} variant="default">
            Open {service.name}
          </Button>
        }
      >
        This connection is read-only.
      </EmptyState>
    )
  }
  return <Reading key={service.id} service={service} />
}

function Reading({ service }: { readonly service: Service }) {
  const connectionId = useConnectionId()
  const query = useQuery(serviceInspectQuery(useClient(), connectionId, service.id))
  const names = useSpecNames()
  const spec = at(query.data, 'Spec')
  const live = useMemo(() => recordOf(spec), [spec])
  if (query.error !== null) {
    return (
      <ErrorNotice
        error={errorData(query.error)}
        title={`Settings of ${service.name} could not be read.`}
        onRetry={() => void query.refetch()}
      />
    )
  }
  if (spec === undefined) return <LoadingRows label="Loading settings" rows={8} />
  return <Editor service={service} live={live} names={names} />
}

interface EditorProps {
  readonly service: Service
  readonly live: Json
  readonly names: SpecNames
}

function Editor({ service, live, names }: EditorProps) {
  const { connection, networks, nodes } = useCluster()
  const navigate = useNavigate()
  const edit = useServiceEdit(live, names)
  const peaks = usePeaks(service.id)
  const { form, changes, errors, marks, conflicts } = edit
  const { withRegistryAuth } = form.values
  const [query, setQuery] = useState('')
  const [view, setView] = useState('form')
  const page = address.service(connection.id, service.name)
  const [changesFile, setChangesFile] = useState(true)

  const action = useMemo<ActionInput>(
    () =>
      changes.length === 0
        ? unasked
        : {
            kind: 'service.edit',
            service: service.name,
            changes: [...changes],
            withRegistryAuth,
            stackFile: changesFile,
          },
    [changes, service.name, withRegistryAuth, changesFile],
  )
  const [settled] = useDebouncedValue(action, 300)
  const isWrong = Object.keys(errors).length > 0
  const asked = settled !== unasked && conflicts === 0
  const { preview, error } = usePreview(
    connection.id,
    useMemo(() => [settled], [settled]),
    asked,
  )

  const isLeaving = useRef(false)
  const run = useRunActions(connection.id, () => {
    isLeaving.current = true
    void navigate(page)
  })
  const known = changes.length === 0 ? null : preview
  const consent = useDataConsent(known?.dataRisks, changes.length === 0 ? null : run.error)
  const refusal = unlessDataRisk(run.error) ?? error
  const blocked = useBlocked()
  const reason =
    blocked ??
    (conflicts > 0
      ? 'Resolve the conflicting changes first'
      : changes.length === 0 && !isWrong
        ? 'No changes to save'
        : consent.isMissing
          ? 'Confirm that the service continues without its current data'
          : null)
  const submit = form.onSubmit(
    () => {
      if (reason !== null || run.busy || action.kind !== 'service.edit') return
      run.run([consent.apply({ ...action, stackFile: changesFile && known?.stackFile !== undefined })])
    },
    (errors) => focusFirst(form, errors),
  )
  useHotkeys([['mod+Enter', () => submit()]], [])

  const wrong = Object.keys(form.errors).join(' ')
  const frame = useMemo<FormFrame>(
    () => ({ isNew: false, query: query.trim(), marks, wrong: wrong.split(' ') }),
    [query, marks, wrong],
  )
  const { status, word } = serviceStatus(service)
  return (
    <form
      className={classes.page}
      data-fill
      onSubmit={submit}
      noValidate
      aria-label={`Settings of ${service.name}`}
    >
      <DetailHead
        crumb={{ label: 'Services', to: address.services(connection.id) }}
        parent={{ label: service.name, to: page }}
        title="Edit"
        pill={<Pill status={status}>{word}</Pill>}
        note={
          <>
            {formatPlural(service.running, 'task')}, updated{' '}
            <RelativeTime at={service.updatedAt} suffix="ago" />
          </>
        }
        actions={
          <Button
            variant="subtle"
            disabled={changes.length === 0 && !isWrong}
            leftSection={<IconArrowBackUp size={15} stroke={1.6} aria-hidden />}
            onClick={edit.undoAll}
          >
            Undo all
          </Button>
        }
      />
      <div className={classes.columns}>
        <div className={classes.panel}>
          <div className={classes.bar}>
            <h2>Settings</h2>
            <span className={classes.hint}>Your changes are highlighted</span>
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
            <SegmentedControl
              aria-label="View"
              data={[
                { value: 'form', label: 'Form' },
                { value: 'json', label: 'JSON' },
              ]}
              value={view}
              onChange={setView}
            />
          </div>
          <div className={classes.scroll}>
            {view === 'json' ? (
              <SpecAfter
                before={live}
                after={changes.reduce((spec, each) => withSetting(spec, each, names), live)}
              />
            ) : (
              <FormFrameContext value={frame}>
                <ImageSection form={form} image={service.image.replace(/@.*$/, '')} />
                <CommandSection form={form} />
                <EnvironmentSection form={form} />
                <PortsSection form={form} />
                <MountsSection form={form} />
                <FilesSection form={form} names={names} />
                <NetworksSection form={form} networks={networks} />
                <ResourcesSection form={form} peaks={peaks} />
                <PlacementSection form={form} nodes={nodes} />
                <UpdateSection form={form} />
                <RollbackSection form={form} />
                <HealthSection form={form} />
                <LabelsSection form={form} />
                <RestartSection form={form} />
                <LoggingSection form={form} />
                <OtherSettings live={live} />
              </FormFrameContext>
            )}
          </div>
        </div>
        {changes.length === 0 ? (
          <OutcomePanel title="No changes yet" detail="Your changes and their effects will appear here." />
        ) : known === null ? (
          <OutcomePanel title="Loading preview…" />
        ) : (
          <OutcomePanel title={known.settings?.headline} detail={known.settings?.detail} foot={known.note}>
            <ChangedSettings fields={known.settings?.changed ?? []} />
            <Consequences list={known.consequences} />
            {known.stackFile && (
              <div className={classes.stackFile}>
                <StackFileChoice file={known.stackFile} isWanted={changesFile} onChange={setChangesFile} />
              </div>
            )}
          </OutcomePanel>
        )}
      </div>
      <footer className={classes.footer}>
        <DataRiskNotice connectionId={connection.id} consent={consent} />
        {refusal !== null && (
          <ErrorNotice
            title={`${service.name} cannot be updated.`}
            error={refusal}
            action={error !== null && <RaiseInstead connectionId={connection.id} refusal={error} />}
          />
        )}
        <div className={classes.actions}>
          <div className={classes.command}>
            {changes.length === 0 ? (
              <p className={typography.note}>
                The docker command appears here. <Kbd>Ctrl</Kbd> <Kbd>Enter</Kbd> updates the service.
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
          <Button variant="default" size="md" onClick={() => void navigate(page)}>
            Cancel
          </Button>
          <DisabledReason reason={reason}>
            <Button type="submit" size="md" loading={run.busy}>
              Update {service.name}
            </Button>
          </DisabledReason>
        </div>
      </footer>
      <LeaveQuestion changes={changes.length} isLeaving={isLeaving} />
    </form>
  )
}

/** Raw JSON for the settings that the form has no fields for. */
function OtherSettings({ live }: { readonly live: Json }) {
  const others = unshownIn(live)
  if (Object.keys(others).length === 0) return null
  return (
    <FormSection title="Other settings" fields={[]} summary="not editable here; kept unchanged">
      <OtherJson text={JSON.stringify(others, null, 2)} />
    </FormSection>
  )
}

function OtherJson({ text }: { readonly text: string }) {
  const { query } = useFormFrame()
  return (
    <pre className={`${classes.json ?? ''} ${classes.mono ?? ''}`} data-setting hidden={!finds(query, text)}>
      {text}
    </pre>
  )
}
