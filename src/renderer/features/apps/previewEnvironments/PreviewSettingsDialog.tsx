// Configures which preview environments are created automatically and what they inherit from the app.
import { Checkbox, Input, MultiSelect, NumberInput, TagsInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getProxyNetwork } from '#shared/apps/appAddress.ts'
import { dataVariables, readPreviewSettings, sharedVariables } from '#shared/apps/appPreviews.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { readSpecPairs } from '#shared/services/serviceSettings.ts'
import { recordOf } from '#shared/util/json.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { objectNamesQuery, serviceInspectQuery } from '#api/queries.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { KeyValueEditor, type KeyValue } from '#ui/form/KeyValueEditor.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { validateAction } from '../../actions/validateAction.ts'
import { NetworksField } from '../NetworksField.tsx'
import classes from './Previews.module.css'
import { ValueInput } from '#ui/form/ValueInput.tsx'
import { findConflict, mergeFields } from '#shared/util/mergeEdits.ts'
import { serviceSpecRecord } from '#api/serviceSpecSchema.ts'

interface PreviewSettingsProps {
  readonly connectionId: string
  readonly app: App
  readonly service: Service
  /** All services in the cluster. */
  readonly services: readonly Service[]
  readonly networks: readonly Network[]
}

export const openPreviewSettings = (props: PreviewSettingsProps): void =>
  openDialog(
    `Previews of ${props.app.name}`,
    (control) => <PreviewSettingsDialog {...props} control={control} />,
    760,
  )

function toFormValues({ labels }: Pick<Service, 'labels'>) {
  const settings = readPreviewSettings(labels)
  const { env, most, withheld: _withheld, sharedData: _sharedData, ...rest } = settings
  const pairs: readonly KeyValue[] = Object.entries(env).map(([key, value]) => ({ key, value }))
  const limitField: { readonly most: number | string } = { most }
  return { ...rest, ...limitField, pairs, shared: sharedVariables(settings) }
}

const toSettings = ({ pairs, ...settings }: ReturnType<typeof toFormValues>) => ({
  ...settings,
  env: Object.fromEntries(pairs.filter(({ key }) => key !== '').map(({ key, value }) => [key, value])),
})

function PreviewSettingsDialog(props: PreviewSettingsProps & { readonly control: DialogControl }) {
  const { connectionId, app, service, services, networks, control } = props
  const client = useClient()
  const { data: names } = useQuery(objectNamesQuery(client, connectionId))
  const { data: serviceInspection } = useQuery(serviceInspectQuery(client, connectionId, app.serviceId))
  const form = useFormState({
    initial: toFormValues(service),
    // The action replaces all settings, so the edits are applied to the current ones.
    validate: (edited) => {
      const labels = serviceSpecRecord.safeParse(serviceInspection).data?.Spec?.Labels ?? service.labels
      const [current, from, to] = [
        toSettings(toFormValues({ labels })),
        toSettings(toFormValues(service)),
        toSettings(edited),
      ]
      const env = mergeFields(current.env, from.env, to.env)
      const name = findConflict(current.env, from.env, to.env)
      return validateAction(
        { kind: 'app.previews', app: app.name, ...mergeFields(current, from, to), env },
        { conflict: name && `${name} changed in the meantime. To see its value, open this dialog again.` },
      )
    },
  })
  const { values, errors } = form

  const env = Object.fromEntries(
    readSpecPairs(recordOf(recordOf(serviceInspection)['Spec']), 'env').filter(([name]) => name !== 'PORT'),
  )
  const variables = Object.keys(env)
  const databaseVariables = dataVariables(app.name, env, services)
  const sharedNames = variables.filter((name) => values.shared.includes(name))

  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      onClose={control.close}
      confirm="Change preview settings"
      isReady={form.isDirty}
    >
      <div className={classes.settings}>
        <TagsInput
          label="Preview these branches automatically"
          placeholder={values.branches.length === 0 ? 'feature/*' : ''}
          {...form.field('branches')}
          splitChars={[',', ' ']}
          spellCheck={false}
          data-autofocus
        />
        <NumberInput label="Maximum" {...form.field('most')} min={1} max={50} allowDecimal={false} />
      </div>
      <Checkbox
        label="Automatically create previews for open pull requests, except those from forks"
        {...form.checkbox('pullRequests')}
      />
      <h3 className={classes.head}>Settings that previews inherit</h3>
      <MultiSelect
        label={`Variables of ${app.name}`}
        description="Previews get only the variables that you choose. Leave out production credentials."
        placeholder={sharedNames.length === 0 ? 'none' : ''}
        data={variables.map((name) => ({
          value: name,
          label: databaseVariables.includes(name) ? `${name} (database)` : name,
        }))}
        value={sharedNames}
        onChange={(shared) => form.set({ shared })}
        nothingFoundMessage={`${app.name} has no such variable`}
        searchable
      />
      <Input.Wrapper
        label="Overrides"
        description="These values override the app’s variables. Use {name}, {domain} or {branch} to insert the preview’s name, domain or branch."
        error={errors['conflict'] ?? (errors['env'] && 'Names cannot contain spaces or =.')}
      >
        <KeyValueEditor
          noun="variable"
          pairs={values.pairs}
          onChange={(pairs) => form.set({ pairs })}
          keyPlaceholder="PUBLIC_URL"
          valuePlaceholder="https://{domain}"
        />
      </Input.Wrapper>
      <div className={classes.three}>
        <MultiSelect
          label="Secrets"
          placeholder={values.secrets.length === 0 ? 'none' : ''}
          data={[...new Set([...(names?.secrets ?? []), ...form.initial.secrets])]}
          {...form.field('secrets')}
          nothingFoundMessage="Secret not found. Create it on the Secrets page"
          searchable
        />
        <NetworksField
          app={app.name}
          value={values.networks}
          onChange={(chosen) => form.set({ networks: [...chosen] })}
          networks={networks}
          services={services}
          proxyNetwork={getProxyNetwork(service.labels)}
        />
        <ValueInput
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          label="Pre-deploy command"
          description={
            app.before === ''
              ? undefined
              : `Previews do not inherit ${app.name}’s pre-deploy command (“${app.before}”). They run only the command that you enter here.`
          }
          placeholder="none"
          {...form.text('before')}
          {...plainText}
        />
      </div>
    </DraftActionForm>
  )
}
