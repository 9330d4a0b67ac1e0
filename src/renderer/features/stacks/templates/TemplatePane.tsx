// The form for creating a stack from a template, with a summary of the resources that will be created.
import { ActionIcon, Button, NumberInput, Select, Switch, TextInput, Tooltip } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { IconRefresh, IconX } from '@tabler/icons-react'
import { useState, type FormEvent } from 'react'
import { useNavigate } from 'react-router'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { TemplateEntry, TemplateField } from '#shared/model/apps/template.ts'
import { isTraefik, readProxySettings } from '#shared/network/proxyService.ts'
import { address } from '#api/pageUrls.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { DnsStatus } from '../../apps/new/DomainPanel.tsx'
import { openProxyDialog } from '../../apps/ReverseProxyDialog.tsx'
import { stackDraftKey, startDraft } from '../../stackDrafts/stackDraft.ts'
import { StorageNodeSelect, useNodeChoices } from '../../storage/StorageNodeSelect.tsx'
import { FirstVisitNote } from './FirstVisitNotice.tsx'
import {
  validateTemplateForm,
  isReachedByPort,
  createDefaultForm,
  randomPassword,
  type TemplateForm,
} from './templateForm.ts'
import { useFreeDiskSpace } from '../../metrics/useFreeDiskSpace.ts'
import classes from './Templates.module.css'

export interface TemplatePaneProps {
  readonly template: TemplateEntry
  /** Undefined until the user edits a field. */
  readonly form: TemplateForm | undefined
  readonly onForm: (form: TemplateForm) => void
  readonly onClose: () => void
}

export function TemplatePane({ template, form: editedForm, onForm, onClose }: TemplatePaneProps) {
  const { connection, nodes, services } = useCluster()
  const freeDisk = useFreeDiskSpace()
  const nodeChoices = useNodeChoices(template.place)
  const { client, drafts } = useApi()
  const navigate = useNavigate()
  const blocked = useDisabledReason()
  const cluster = { nodes, services, freeDisk }
  const [defaults] = useState(() => createDefaultForm(template, cluster))
  const [wasSubmitted, setSubmitted] = useState(false)
  // The suggested node depends on disk metrics, which may load late. Keep updating the suggestion until the
  // user edits a field.
  const form = editedForm ?? { ...defaults, node: nodeChoices[0]?.hostname ?? '' }
  const set = (patch: Partial<TemplateForm>) => onForm({ ...form, ...patch })
  const errors = validateTemplateForm(template, form, cluster)
  // Empty fields show errors only after the user tries to submit.
  const getFieldError = (name: string, value: unknown): string | undefined =>
    wasSubmitted || value !== '' ? errors[name] : undefined
  const traefik = services.find(({ image }) => isTraefik(image))
  const { openChoice } = template
  const isOpen = openChoice !== undefined && form.values[openChoice.field] === openChoice.value
  const publishesPort = isReachedByPort(template, form)
  const generateFiles = useMutation<StackSource, Error, 'plan' | 'edit'>({
    mutationFn: () =>
      client.templates.files({
        connectionId: connection.id,
        catalogue: template.catalogue,
        id: template.id,
        stack: form.stack,
        answers: {
          node: form.node,
          domain: form.domain,
          port: publishesPort ? Number(form.port) : null,
          values: { ...form.values },
        },
      }),
    onSuccess: async (source, step) => {
      await startDraft(
        drafts.open(stackDraftKey(connection.id, null)),
        { name: form.stack, source, isUnedited: true },
        () => void navigate(address.stackDraft(connection.id)),
      )
      void navigate(address.stackDraft(connection.id, step))
    },
  })
  const submit = (step: 'plan' | 'edit') => {
    setSubmitted(true)
    if (Object.keys(errors).length === 0) generateFiles.mutate(step)
  }
  const disabledReason =
    blocked ??
    (form.domain !== '' && traefik === undefined ? 'Set up Traefik first, or leave the domain empty' : null)
  return (
    <aside className={classes.pane} aria-label={template.name}>
      <header className={classes.head}>
        <h2>{template.name}</h2>
        {template.version !== '' && <span>version {template.version}</span>}
        <ActionIcon aria-label="Close" onClick={onClose}>
          <IconX size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </header>
      <form
        className={classes.form}
        noValidate
        onSubmit={(event: FormEvent) => {
          event.preventDefault()
          if (disabledReason === null) submit('plan')
        }}
      >
        <div className={classes.fields}>
          {template.catalogue !== '' && <p>{template.sentence}</p>}
          <FirstVisitNote
            firstVisit={isOpen ? { access: 'open', note: openChoice.note } : template.firstVisit}
          />
          <TextInput
            {...plainText}
            label="Name"
            autoFocus
            onFocus={(event) => {
              if (editedForm === undefined) event.currentTarget.select()
            }}
            value={form.stack}
            onChange={(event) => set({ stack: event.currentTarget.value })}
            error={getFieldError('stack', form.stack)}
          />
          {template.site !== null && (
            <div>
              <TextInput
                {...plainText}
                label="Domain"
                placeholder={
                  template.site.domain === 'needed'
                    ? 'cloud.example.com'
                    : 'Leave empty to use a port instead of a domain'
                }
                description={
                  template.site.domain === 'needed' && form.domain === ''
                    ? `Without HTTPS, some ${template.name} features will not work in browsers and apps.`
                    : undefined
                }
                value={form.domain}
                onChange={(event) => set({ domain: event.currentTarget.value.trim().toLowerCase() })}
                error={getFieldError('domain', form.domain)}
              />
              {form.domain !== '' && (
                <div className={classes.below} aria-live="polite">
                  <DnsStatus
                    domain={form.domain}
                    entry={traefik === undefined ? null : (readProxySettings(traefik.labels)?.node ?? null)}
                  />
                  {traefik === undefined && (
                    <div className={classes.missing}>
                      <StatusLabel status="warn">Requires Traefik, a reverse proxy</StatusLabel>
                      <Button
                        size="xs"
                        variant="default"
                        onClick={() =>
                          openProxyDialog(
                            connection.id,
                            nodes.filter(({ role }) => role === 'manager').map(({ hostname }) => hostname),
                            null,
                          )
                        }
                      >
                        Set up Traefik…
                      </Button>
                    </div>
                  )}
                </div>
              )}
            </div>
          )}
          {template.place !== null && (
            <StorageNodeSelect
              label="Storage node"
              choices={nodeChoices}
              requiredBytes={template.storageBytes}
              value={form.node}
              onChange={(node) => set({ node })}
              error={getFieldError('node', '')}
            />
          )}
          {template.fields.map((field) => (
            <FieldInput
              key={field.name}
              field={field}
              value={form.values[field.name] ?? ''}
              error={getFieldError(field.name, form.values[field.name])}
              onChange={(value) => set({ values: { ...form.values, [field.name]: value } })}
            />
          ))}
          {template.site !== null && form.domain !== '' && (
            <Switch
              labelPosition="left"
              classNames={{ body: classes.switch ?? '' }}
              label="Also publish on a port"
              checked={form.isPublished}
              onChange={(event) => set({ isPublished: event.currentTarget.checked })}
            />
          )}
          {publishesPort && (
            <NumberInput
              label="Port"
              description="The port is published on every node."
              value={form.port}
              onChange={(port) => set({ port })}
              error={getFieldError('port', form.port)}
              allowDecimal={false}
            />
          )}
          <ResourceSummary template={template} node={form.node} />
          {generateFiles.error !== null && <ErrorNotice error={errorData(generateFiles.error)} />}
        </div>
        <footer className={classes.foot}>
          <DisabledReason reason={disabledReason}>
            <Button
              variant="default"
              loading={generateFiles.isPending && generateFiles.variables === 'edit'}
              onClick={() => submit('edit')}
            >
              Edit as compose file
            </Button>
          </DisabledReason>
          <DisabledReason reason={disabledReason}>
            <Button type="submit" loading={generateFiles.isPending && generateFiles.variables === 'plan'}>
              Review and deploy
            </Button>
          </DisabledReason>
        </footer>
      </form>
    </aside>
  )
}

interface FieldInputProps {
  readonly field: TemplateField
  readonly value: string
  readonly error: string | undefined
  readonly onChange: (value: string) => void
}

function FieldInput({ field, value, error, onChange }: FieldInputProps) {
  const commonProps = { label: field.label, description: field.description || undefined, value, error }
  if (field.of === 'choice')
    return <Select {...commonProps} data={field.choices} onChange={(next) => onChange(next ?? '')} />
  if (field.of === 'port')
    return <NumberInput {...commonProps} onChange={(port) => onChange(String(port))} allowDecimal={false} />
  if (field.of !== 'password')
    return (
      <TextInput
        {...plainText}
        {...commonProps}
        placeholder={field.required ? undefined : 'optional'}
        onChange={(event) => onChange(event.currentTarget.value)}
      />
    )
  return (
    <TextInput
      {...plainText}
      {...commonProps}
      classNames={{ input: classes.mono ?? '' }}
      inputWrapperOrder={['label', 'input', 'description', 'error']}
      description={`${field.description === '' ? '' : `${field.description} `}This password was generated. Copy it now, because it will not be shown again.`}
      onChange={(event) => onChange(event.currentTarget.value)}
      rightSectionWidth={56}
      rightSection={
        <span className={classes.tools}>
          <Tooltip label="Generate another">
            <ActionIcon
              size="xs"
              aria-label={`Generate another: ${field.label}`}
              onClick={() => onChange(randomPassword())}
            >
              <IconRefresh size={14} stroke={1.6} aria-hidden />
            </ActionIcon>
          </Tooltip>
          <CopyButton text={value} label={`Copy: ${field.label}`} />
        </span>
      }
    />
  )
}

function ResourceSummary({
  template: { creates, memory },
  node,
}: {
  readonly template: TemplateEntry
  readonly node: string
}) {
  if (creates === null) return null
  const { services, volumes, secrets } = creates
  return (
    <section className={classes.creates}>
      <h3>What will be created</h3>
      <ul>
        <li>
          {formatPlural(services.length, 'service')}: {formatList(services)}
        </li>
        {volumes > 0 && (
          <li>
            {formatPlural(volumes, 'volume')}
            {node === '' ? '' : ` on ${node}`}
          </li>
        )}
        {secrets > 0 && <li>{formatPlural(secrets, 'secret')}</li>}
        {memory !== '' && <li>Needs about {memory} of memory</li>}
      </ul>
    </section>
  )
}
