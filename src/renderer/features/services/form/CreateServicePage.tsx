import { Button } from '@mantine/core'
import { useForm } from '@mantine/form'
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { useNavigate } from 'react-router'
import { formatRequiredRole } from '#shared/access/access.ts'
import { RiskNotice, omitRiskError, useRiskConsent } from '../../actions/RiskNotice.tsx'
import { commandLine, type ActionInput } from '#shared/actions/index.ts'
import { stableStringify } from '#shared/util/json.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import typography from '#ui/typography.module.css'
import { describeDraftStorage, DraftNotice } from '../../drafts/DraftNotice.tsx'
import { useFormDraft } from '../../drafts/useDraft.ts'
import { BasicsSection, CommandSection } from './BasicsSection.tsx'
import { SecretsAndConfigsSection } from './SecretsAndConfigsSection.tsx'
import { focusFirstError } from './focusFirstError.ts'
import { FormPageContext, newServicePageState } from './formPageContext.ts'
import { emptyForm, describeMissingFields, toDraft, type FormValues } from './formValues.ts'
import { LoggingSection } from './LoggingSection.tsx'
import { MountsSection } from './MountsSection.tsx'
import { PreviewPanel } from './PreviewPanel.tsx'
import { EnvironmentSection, LabelsSection } from './KeyValueSections.tsx'
import { NetworksSection, PlacementSection, ResourcesSection } from './PlacementSections.tsx'
import { HealthSection, RestartSection, RollbackSection, UpdateSection } from './PolicySections.tsx'
import { PortsSection } from './PortsSection.tsx'
import { getExtraSettings } from './serviceEdits.ts'
import { useSpecReferences } from './useSpecReferences.ts'
import { useSendWithStorage, useStorageNode } from './useStorageNode.tsx'
import classes from './ServiceForm.module.css'

/** The form adds the storage node itself, unless the user chooses any node. */
const CREATE = { kind: 'service.create', pinStorage: false } as const

export function CreateServicePage() {
  const { connection, networks, nodes, services, live } = useCluster()
  const client = useClient()
  const navigate = useNavigate()
  const names = useSpecReferences()
  const form = useForm<FormValues>({
    initialValues: emptyForm,
    validate: (values) => {
      const result = toDraft(values)
      return { ...getExtraSettings(values, names).errors, ...('errors' in result ? result.errors : {}) }
    },
    validateInputOnBlur: true,
  })
  const formDraft = useFormDraft<FormValues>(
    { connectionId: connection.id, form: 'service', subject: '' },
    stableStringify(form.values) === stableStringify(emptyForm) ? null : form.values,
    (values) => {
      form.setValues({ ...emptyForm, ...values })
      form.clearErrors()
    },
  )
  const { draft: entered, missing } = useMemo(() => {
    const result = toDraft(form.values)
    const { changes, errors } = getExtraSettings(form.values, names)
    if ('errors' in result || Object.keys(errors).length > 0)
      return {
        draft: null,
        missing: describeMissingFields(
          { ...errors, ...('errors' in result ? result.errors : {}) },
          form.values,
        ),
      }
    return { draft: { ...result.draft, settings: [...changes] }, missing: '' }
  }, [form.values, names])
  const storage = useStorageNode(
    useMemo(() => (entered?.mounts.length ? { draft: entered } : null), [entered]),
  )
  const pin = storage.constraint
  const draft = useMemo(
    () => (entered && pin ? { ...entered, constraints: [...entered.constraints, pin] } : entered),
    [entered, pin],
  )
  const [debouncedDraft] = useDebouncedValue(draft, 300)
  const preview = useQuery({
    queryKey: ['preview', connection.id, debouncedDraft],
    enabled: debouncedDraft !== null && live,
    placeholderData: keepPreviousData,
    queryFn: ({ signal }) => {
      if (debouncedDraft === null) throw new Error('Nothing to preview.')
      return client.actions.preview(
        { connectionId: connection.id, action: { ...CREATE, draft: debouncedDraft } },
        { signal },
      )
    },
  })
  const create = useMutation({
    mutationFn: ({ action }: { readonly action: ActionInput; readonly name: string }) =>
      client.actions.run({ connectionId: connection.id, action }),
    onSuccess: (_, { name }) => {
      formDraft.finish()
      void navigate(address.service(connection.id, name))
    },
    // Another user may have just created a service with the same name. If so, also show the error on the
    // Name field.
    onError: (error) => {
      const { field, message } = errorData(error)
      if (field === 'draft.name') form.setFieldError('name', message)
    },
  })
  const runError = create.error && errorData(create.error)
  // A refusal's risks belong to the values that were sent.
  const wasSent =
    create.variables?.action.kind === 'service.create' && create.variables.action.draft === draft
  const consent = useRiskConsent(draft && preview.data, wasSent ? runError : null)
  const failure = omitRiskError(runError)
  const disabledReason = connection.readOnly
    ? connection.role === 'viewer'
      ? `${formatRequiredRole('operator')}.`
      : 'This connection is read-only.'
    : !live
      ? 'The connection to this cluster is down.'
      : consent.isMissing
        ? 'Confirm the risk first'
        : null
  const isNameTaken = services.some((each) => each.name === form.values.name.trim())
  const consequences = [...storage.warnings, ...((draft !== null && preview.data?.consequences) || [])]
  /** The number of tasks that will start, and the folders that will be created. */
  const outcomes = consequences.filter(({ tone }) => tone === 'busy')
  const isFailing = consent.risks.length > 0 || consequences.some(({ tone }) => tone === 'bad')
  const send = useSendWithStorage(storage, () => {
    if (draft !== null && disabledReason === null)
      create.mutate({ action: consent.apply({ ...CREATE, draft }), name: draft.name })
  })
  const submit = form.onSubmit(
    () => {
      if (isNameTaken)
        form.setFieldError('name', `A service named ${form.values.name.trim()} already exists.`)
      else send.request()
    },
    (errors) => focusFirstError(form, errors),
  )
  const invalidPaths = Object.keys(form.errors).join(' ')
  const pageState = useMemo(
    () => ({ ...newServicePageState, invalidPaths: invalidPaths.split(' '), values: form.values }),
    [invalidPaths, form.values],
  )

  return (
    <form className={classes.page} data-fill onSubmit={submit} noValidate aria-label="New service">
      <DetailHeader
        crumb={{ label: 'Services', to: address.services(connection.id) }}
        title="New service"
        note={describeDraftStorage(formDraft.state)}
      />
      <DraftNotice {...formDraft} />
      <div className={classes.columns}>
        <div className={classes.panel}>
          <div className={classes.scroll}>
            <FormPageContext value={pageState}>
              <BasicsSection form={form} />
              <EnvironmentSection form={form} />
              <PortsSection form={form} />
              <MountsSection form={form} />
              <SecretsAndConfigsSection form={form} names={names} />
              <NetworksSection form={form} networks={networks} />
              <ResourcesSection form={form} />
              <PlacementSection form={form} nodes={nodes} />
              <UpdateSection form={form} />
              <RollbackSection form={form} />
              <HealthSection form={form} />
              <LabelsSection form={form} />
              <RestartSection form={form} />
              <CommandSection form={form} />
              <LoggingSection form={form} />
            </FormPageContext>
          </div>
        </div>
        {draft === null || preview.data === undefined ? (
          <PreviewPanel
            title="Preview"
            detail={draft === null ? `The preview will appear once ${missing}.` : 'Loading…'}
          >
            {storage.field}
          </PreviewPanel>
        ) : (
          <PreviewPanel
            title={preview.data.title}
            detail={
              isFailing || outcomes.length === 0 ? undefined : outcomes.map(({ text }) => text).join(' ')
            }
            consequences={consequences.filter((each) => !outcomes.includes(each))}
          >
            {storage.field}
          </PreviewPanel>
        )}
      </div>
      <footer className={classes.footer}>
        <RiskNotice connectionId={connection.id} consent={consent} />
        {failure !== null && <ErrorNotice title="The service was not created." error={failure} />}
        <div className={classes.actions}>
          <div className={classes.command}>
            {draft === null ? (
              <p className={typography.note}>The docker command will appear here once {missing}.</p>
            ) : (
              <CommandLine commands={commandLine({ kind: 'service.create', draft })} />
            )}
          </div>
          <Button
            variant="default"
            size="md"
            onClick={() => {
              formDraft.cancel(() => void navigate(address.newService(connection.id)))
              void navigate(address.services(connection.id))
            }}
          >
            Cancel
          </Button>
          <DisabledReason reason={disabledReason}>
            <Button
              type="submit"
              size="md"
              loading={create.isPending || send.isWaiting}
              {...(isFailing && { color: 'red' })}
            >
              {form.values.name.trim() === '' ? 'Create service' : `Create ${form.values.name.trim()}`}
              {isFailing && !isNameTaken && ' anyway'}
            </Button>
          </DisabledReason>
        </div>
      </footer>
    </form>
  )
}
