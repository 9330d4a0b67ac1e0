// Shows and edits an app's variables, secrets, volumes, networks and memory limit.
import { Button, Input, MultiSelect, NumberInput, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { getProxyNetwork } from '#shared/apps/appAddress.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { objectNamesQuery, serviceInspectQuery } from '#api/queries.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { KeyValueEditor, type KeyValue } from '#ui/form/KeyValueEditor.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useDialogDraft } from '../drafts/useDialogDraft.tsx'
import { serviceSpecRecord } from '#api/serviceSpecSchema.ts'
import classes from './Apps.module.css'
import { formatNames, NetworksField, getReachableNames } from './NetworksField.tsx'
import { getEditedSettings, SettingsForm, validateSettings } from './SettingsForm.tsx'

interface Environment {
  readonly env: readonly KeyValue[]
  readonly secrets: readonly string[]
  /** Maps volume names to container paths. */
  readonly volumes: readonly KeyValue[]
  /** Network names, excluding Traefik's network. */
  readonly networks: readonly string[]
  /** Empty means no limit. */
  readonly memoryMiB: number | string
}

const MEBIBYTE = 1024 * 1024

function parseEnvironment(raw: unknown, networks: readonly Network[]): Environment {
  const spec = serviceSpecRecord.parse(raw).Spec
  const template = spec?.TaskTemplate
  const proxyNetwork = getProxyNetwork(spec?.Labels ?? {})
  const container = template?.ContainerSpec
  const limit = template?.Resources?.Limits?.MemoryBytes
  return {
    env: (container?.Env ?? []).map((line) => {
      const separatorIndex = line.indexOf('=')
      return separatorIndex < 0
        ? { key: line, value: '' }
        : { key: line.slice(0, separatorIndex), value: line.slice(separatorIndex + 1) }
    }),
    secrets: (container?.Secrets ?? []).flatMap(({ SecretName: name }) => name ?? []),
    volumes: (container?.Mounts ?? []).flatMap(({ Type: type, Source: key, Target: value }) =>
      type === 'volume' && key && value ? [{ key, value }] : [],
    ),
    networks: (template?.Networks ?? [])
      .flatMap(({ Target: id }) => networks.find((each) => each.id === id)?.name ?? id ?? [])
      .filter((name) => name !== proxyNetwork),
    memoryMiB: limit ? Math.round(limit / MEBIBYTE) : '',
  }
}

export function EnvironmentPanel({ app }: { readonly app: App }) {
  const { connection, networks, services } = useCluster()
  const connectionId = connection.id
  const blocked = useDisabledReason()
  const query = useQuery(serviceInspectQuery(useClient(), connectionId, app.serviceId))
  const environment = query.data === undefined ? null : parseEnvironment(query.data, networks)
  const count =
    environment === null
      ? undefined
      : environment.env.length +
        environment.secrets.length +
        environment.volumes.length +
        environment.networks.length
  return (
    <Panel
      title="Settings"
      count={count}
      action={
        <DisabledReason reason={blocked ?? (environment === null ? 'The settings are still loading' : null)}>
          <Button
            size="xs"
            variant="default"
            aria-label="Edit settings"
            onClick={() =>
              environment !== null &&
              openDialog(
                `Settings of ${app.name}`,
                (control) => (
                  <EnvironmentDialog
                    connectionId={connectionId}
                    app={app}
                    environment={environment}
                    networks={networks}
                    services={services}
                    control={control}
                  />
                ),
                640,
              )
            }
          >
            Edit…
          </Button>
        </DisabledReason>
      }
    >
      {query.error !== null && (
        <ErrorNotice error={errorData(query.error)} onRetry={() => void query.refetch()} />
      )}
      {query.isPending && <LoadingRows label="Reading the settings" rows={3} />}
      {count === 0 && <p className={classes.faint}>No variables, secrets, volumes or networks.</p>}
      {environment !== null && count !== 0 && (
        <dl className={classes.env}>
          {environment.env.map(({ key, value }) => (
            <div key={key}>
              <dt>{key}</dt>
              {mayBeSecret(key, value) ? (
                <dd className={classes.faint}>••••••</dd>
              ) : (
                <dd title={value}>{value}</dd>
              )}
            </div>
          ))}
          {environment.secrets.map((name) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd className={classes.faint}>secret mounted in /run/secrets</dd>
            </div>
          ))}
          {environment.volumes.map(({ key, value }) => (
            <div key={value}>
              <dt>{key}</dt>
              <dd className={classes.faint}>volume mounted at {value}</dd>
            </div>
          ))}
          {environment.networks.map((name) => {
            const reachable = getReachableNames(app.name, [name], networks, services)
            return (
              <div key={name}>
                <dt>{name}</dt>
                <dd className={classes.faint} title={reachable.join(', ')}>
                  network{reachable.length > 0 && ` shared with ${formatNames(reachable)}`}
                </dd>
              </div>
            )
          })}
        </dl>
      )}
    </Panel>
  )
}

interface EnvironmentDialogProps {
  readonly connectionId: string
  readonly app: App
  readonly environment: Environment
  readonly networks: readonly Network[]
  readonly services: readonly Service[]
  readonly control: DialogControl
}

interface Form extends Environment {
  readonly port: number | string
  readonly healthCheck: string
}

/** Converts form values to `app.settings` fields. */
const settingsOf = ({ env, secrets, volumes, networks, memoryMiB, port, healthCheck }: Form) => ({
  env: Object.fromEntries(env.filter(({ key }) => key !== '').map(({ key, value }) => [key, value])),
  secrets,
  volumes: volumes.map(({ key: name, value: path }) => ({ name, path })),
  networks,
  memoryLimit: Math.round(Number(memoryMiB) * MEBIBYTE),
  port: Number(port),
  healthCheck,
})

function EnvironmentDialog(props: EnvironmentDialogProps) {
  const { connectionId, app, environment, networks, services, control } = props
  const { data: names } = useQuery(objectNamesQuery(useClient(), connectionId))
  const [initialValues] = useState<Form>({
    ...environment,
    port: app.port,
    healthCheck: app.healthCheck ?? 'port',
  })
  const getChanges = (values: Form) => getEditedSettings(settingsOf(initialValues), settingsOf(values))
  const form = useFormState({
    initial: initialValues,
    validate: (values) => validateSettings(app.name, getChanges(values) ?? {}),
  })
  const { values, errors } = form
  const draft = useDialogDraft({ connectionId, form: 'appSettings', subject: app.serviceId }, form, control)
  return (
    <SettingsForm
      connectionId={connectionId}
      control={{ ...control, close: draft.close }}
      action={form.data}
      isReady={getChanges(values) !== null}
    >
      {draft.notice}
      <KeyValueEditor
        noun="variable"
        pairs={values.env}
        onChange={(env) => form.set({ env })}
        keyPlaceholder="DATABASE_URL"
      />
      {errors['env'] !== undefined && <p className={classes.faint}>{errors['env']}</p>}
      <MultiSelect
        label="Secrets"
        description="Each secret is mounted as a file in /run/secrets."
        data={[...new Set([...(names?.secrets ?? []), ...environment.secrets])]}
        value={[...values.secrets]}
        onChange={(secrets) => form.set({ secrets })}
        error={errors['secrets']}
        nothingFoundMessage="Secret not found. Create it on the Secrets page"
        searchable
      />
      <Input.Wrapper
        label="Volumes"
        description="The volume name and its path in the container. With a local volume, the app runs only on the node that stores the volume."
        error={errors['volumes']}
      >
        <KeyValueEditor
          noun="volume"
          isSecret={false}
          pairs={values.volumes}
          onChange={(volumes) => form.set({ volumes })}
          keyPlaceholder={`${app.name}_data`}
          valuePlaceholder="/data"
        />
      </Input.Wrapper>
      <NetworksField
        app={app.name}
        {...form.field('networks')}
        networks={networks}
        services={services}
        proxyNetwork={getProxyNetwork(services.find(({ id }) => id === app.serviceId)?.labels ?? {})}
      />
      <div className={classes.pair}>
        <NumberInput
          label="Memory limit"
          description="Per task. Leave empty for no limit."
          suffix=" MiB"
          {...form.field('memoryMiB')}
          error={errors['memoryLimit']}
          min={0}
        />
        <NumberInput
          label="Port"
          description="The port that the app listens on."
          {...form.field('port')}
          min={1}
          max={65_535}
        />
      </div>
      <TextInput
        label="Health check"
        description="Enter a path such as /healthz, or a command. To check only that the app is listening, enter “port”. Leave empty for no check."
        {...form.text('healthCheck')}
        {...plainText}
      />
    </SettingsForm>
  )
}
