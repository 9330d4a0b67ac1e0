// Which previews of an app are made by themselves, and what they get of it.
import { Checkbox, Input, MultiSelect, NumberInput, TagsInput, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../../shared/actions/index.ts'
import { networkOfProxy } from '../../../../shared/apps/appAddress.ts'
import { dataVariables, previewSettingsIn, sharedVariables } from '../../../../shared/apps/appPreviews.ts'
import type { App } from '../../../../shared/model/app.ts'
import type { Network } from '../../../../shared/model/network.ts'
import type { Service } from '../../../../shared/model/service.ts'
import { pairsIn } from '../../../../shared/services/serviceSettings.ts'
import { recordOf } from '../../../../shared/util/json.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { objectNamesQuery, serviceInspectQuery } from '../../../api/queries.ts'
import { KeyValueEditor, type KeyValue } from '../../../ui/KeyValueEditor.tsx'
import { openDialog, type DialogControl } from '../../../ui/openDialog.tsx'
import { ActionForm } from '../../actions/ActionForm.tsx'
import { readAction } from '../../actions/readAction.ts'
import { unasked } from '../../actions/unasked.ts'
import { NetworksField } from '../NetworksField.tsx'
import classes from './Previews.module.css'

interface PreviewSettingsProps {
  readonly connectionId: string
  readonly app: App
  readonly service: Service
  /** Of the cluster. */
  readonly services: readonly Service[]
  readonly networks: readonly Network[]
}

export const openPreviewSettings = (props: PreviewSettingsProps): void =>
  openDialog(
    `Previews of ${props.app.name}`,
    (control) => <PreviewSettingsDialog {...props} control={control} />,
    760,
  )

function formOf({ labels }: Service) {
  const settings = previewSettingsIn(labels)
  const { env, most, withheld: _withheld, sharedData: _sharedData, ...rest } = settings
  const pairs: readonly KeyValue[] = Object.entries(env).map(([key, value]) => ({ key, value }))
  const typed: { readonly most: number | string } = { most }
  return { ...rest, ...typed, pairs, shared: sharedVariables(settings) }
}

function PreviewSettingsDialog(props: PreviewSettingsProps & { readonly control: DialogControl }) {
  const { connectionId, app, service, services, networks, control } = props
  const client = useClient()
  const { data: names } = useQuery(objectNamesQuery(client, connectionId))
  const { data: raw } = useQuery(serviceInspectQuery(client, connectionId, app.serviceId))
  const [first] = useState(() => formOf(service))
  const [form, setForm] = useState(first)
  const change = (part: Partial<typeof form>): void => setForm((last) => ({ ...last, ...part }))

  const env = Object.fromEntries(
    pairsIn(recordOf(recordOf(raw)['Spec']), 'env').filter(([name]) => name !== 'PORT'),
  )
  const variables = Object.keys(env)
  const data = dataVariables(app.name, env, services)
  const given = variables.filter((name) => form.shared.includes(name))

  const read = useMemo(() => {
    const { pairs, ...rest } = form
    const own = Object.fromEntries(
      pairs.filter(({ key }) => key !== '').map(({ key, value }) => [key, value]),
    )
    return readAction({ kind: 'app.previews', app: app.name, ...rest, env: own })
  }, [app.name, form])
  const [settled] = useDebouncedValue(read, 250)
  const actions = useMemo<readonly [ActionInput]>(
    () => ['action' in settled ? settled.action : unasked],
    [settled],
  )
  const errors = 'errors' in read ? read.errors : {}
  const isWhole = 'action' in read && JSON.stringify(form) !== JSON.stringify(first)
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={() => {}}
      onClose={control.close}
      confirm="Change previews"
      provisional="Change previews"
      asked={isWhole}
      settling={isWhole && settled !== read}
    >
      <div className={classes.settings}>
        <TagsInput
          label="Preview these branches automatically"
          placeholder={form.branches.length === 0 ? 'feature/*' : ''}
          value={form.branches}
          onChange={(branches) => change({ branches })}
          splitChars={[',', ' ']}
          error={errors['branches']}
          spellCheck={false}
          data-autofocus
        />
        <NumberInput
          label="At most"
          value={form.most}
          onChange={(most) => change({ most })}
          error={errors['most']}
          min={1}
          max={50}
          allowDecimal={false}
        />
      </div>
      <Checkbox
        label="Preview open pull requests automatically, except those from forks"
        checked={form.pullRequests}
        onChange={(event) => change({ pullRequests: event.currentTarget.checked })}
      />
      <h3 className={classes.head}>What previews get</h3>
      <MultiSelect
        label={`Variables of ${app.name}`}
        description="Previews get only the variables that you choose. Leave out production credentials."
        placeholder={given.length === 0 ? 'none' : ''}
        data={variables.map((name) => ({
          value: name,
          label: data.includes(name) ? `${name} (database)` : name,
        }))}
        value={given}
        onChange={(shared) => change({ shared })}
        nothingFoundMessage={`${app.name} has no such variable`}
        searchable
      />
      <Input.Wrapper
        label="Own values"
        description="They replace those of the app. {name}, {domain} and {branch} stand for those of the preview."
        error={errors['env'] && 'A name holds no spaces and no =.'}
      >
        <KeyValueEditor
          noun="variable"
          pairs={form.pairs}
          onChange={(pairs) => change({ pairs })}
          keyPlaceholder="PUBLIC_URL"
          valuePlaceholder="https://{domain}"
        />
      </Input.Wrapper>
      <div className={classes.three}>
        <MultiSelect
          label="Secrets"
          placeholder={form.secrets.length === 0 ? 'none' : ''}
          data={[...new Set([...(names?.secrets ?? []), ...first.secrets])]}
          value={form.secrets}
          onChange={(secrets) => change({ secrets })}
          nothingFoundMessage="No such secret: create it on the Secrets page"
          searchable
        />
        <NetworksField
          app={app.name}
          value={form.networks}
          onChange={(chosen) => change({ networks: [...chosen] })}
          networks={networks}
          services={services}
          proxys={networkOfProxy(service.labels)}
        />
        <TextInput
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          label="Command before each version"
          description={
            app.before === ''
              ? undefined
              : `${app.name} runs “${app.before}”. Previews run only what you enter here.`
          }
          placeholder="none"
          value={form.before}
          onChange={(event) => change({ before: event.currentTarget.value })}
          error={errors['before']}
          autoComplete="off"
          spellCheck={false}
        />
      </div>
    </ActionForm>
  )
}
