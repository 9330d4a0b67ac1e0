// Shows and edits an app's address and its Traefik route.
import { Button, PasswordInput, TagsInput, TextInput } from '@mantine/core'
import { readAppAddress, basicAuthKey, type AppAddress } from '../../../shared/apps/appAddress.ts'
import type { App } from '../../../shared/model/apps/app.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { isTraefik } from '../../../shared/network/proxyService.ts'
import { useClusterSelect, useConnectionId } from '../../api/clusterHooks.ts'
import { CopyButton } from '../../ui/CopyButton.tsx'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { DescriptionList } from '../../ui/DescriptionList.tsx'
import { plainText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { KeyValueEditor, type KeyValue } from '../../ui/form/KeyValueEditor.tsx'
import { openDialog, type DialogControl } from '../../ui/dialog/openDialog.tsx'
import { Panel } from '../../ui/page/Panel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import classes from './Apps.module.css'
import { SettingsForm, validateSettings } from './SettingsForm.tsx'
import { SiteState } from './SiteState.tsx'

const emptyAddress: AppAddress = { domains: [], path: '', user: '', headers: {} }

export function AddressPanel({ app, service }: { readonly app: App; readonly service: Service }) {
  const connectionId = useConnectionId()
  const blocked = useDisabledReason()
  const traefik = useClusterSelect(({ services }) => services.find(({ image }) => isTraefik(image))?.name)
  const address = readAppAddress(app.name, service.labels)
  const hasManualLabels = address === null && service.labels['traefik.enable'] === 'true'
  const scheme = service.labels[`traefik.http.routers.${app.name}.tls`] === 'true' ? 'https' : 'http'
  const labelLines = Object.entries(service.labels)
    .filter(([key]) => key.startsWith('traefik.'))
    .map(([key, value]) => `${key}=${key === basicAuthKey(app.name) ? value.replace(/:.*/, ':…') : value}`)
  const headers = Object.entries(address?.headers ?? {})
  const disabledReason = hasManualLabels ? 'The Traefik labels were set manually' : null
  return (
    <Panel
      title="Address"
      action={
        <DisabledReason reason={blocked ?? disabledReason}>
          <Button
            size="xs"
            variant="default"
            aria-label="Edit address"
            onClick={() =>
              openDialog(`Address of ${app.name}`, (control) => (
                <AddressDialog
                  connectionId={connectionId}
                  app={app.name}
                  address={address ?? emptyAddress}
                  hasTraefik={traefik !== undefined}
                  control={control}
                />
              ))
            }
          >
            Edit…
          </Button>
        </DisabledReason>
      }
    >
      {address === null
        ? app.url !== null && (
            <SiteState app={app.name} domain={null} url={app.url} isRunning={service.running > 0} />
          )
        : address.domains.map((domain) => (
            <SiteState
              key={domain}
              app={app.name}
              domain={domain}
              url={`${scheme}://${domain}${address.path}`}
              isRunning={service.running > 0}
            />
          ))}
      <DescriptionList
        facts={[
          ...(app.url === null ? [{ label: 'Address', value: 'inside the cluster only' }] : []),
          ...(address === null
            ? [{ label: 'Port', value: String(app.port) }]
            : [{ label: 'Route', value: `${traefik ?? 'Traefik'} forwards to port ${app.port}` }]),
          ...(address?.user ? [{ label: 'Password', value: `required for user ${address.user}` }] : []),
          ...(headers.length === 0
            ? []
            : [
                {
                  label: 'Headers',
                  value: headers.map(([name, value]) => <div key={name}>{`${name}: ${value}`}</div>),
                },
              ]),
        ]}
      />
      {labelLines.length > 0 && (
        <details className={classes.labels}>
          <summary>{labelLines.length} Traefik labels</summary>
          <div className={classes.labelLines}>
            <div>
              {labelLines.map((line) => (
                <code key={line}>{line}</code>
              ))}
            </div>
            <CopyButton text={labelLines.join('\n')} label="Copy labels" />
          </div>
        </details>
      )}
    </Panel>
  )
}

interface AddressDialogProps {
  readonly connectionId: string
  readonly app: string
  readonly address: AppAddress
  readonly hasTraefik: boolean
  readonly control: DialogControl
}

interface AddressValues extends Omit<AppAddress, 'headers'> {
  readonly password: string
  readonly headers: readonly KeyValue[]
}

const toAddress = ({ domains, path, user, headers }: AddressValues): AppAddress => ({
  domains,
  path,
  user,
  headers: Object.fromEntries(headers.filter(({ key }) => key !== '').map(({ key, value }) => [key, value])),
})

function AddressDialog({ connectionId, app, address, hasTraefik, control }: AddressDialogProps) {
  const headers = Object.entries(address.headers).map(([key, value]) => ({ key, value }))
  const initial: AddressValues = { ...address, password: '', headers }
  const form = useFormState({
    initial,
    validate: (values) =>
      validateSettings(app, {
        address: { ...toAddress(values), password: values.password },
        from: { address },
      }),
  })
  const { domains, user, password } = form.values
  const newAddress = toAddress(form.values)
  const isRouted = domains.length > 0
  return (
    <SettingsForm
      connectionId={connectionId}
      control={control}
      action={form.data}
      masked={{ address: { ...newAddress, password: password === '' ? '' : '…' } }}
      isReady={JSON.stringify(newAddress) !== JSON.stringify(address) || password !== ''}
    >
      <TagsInput
        label="Domains"
        // Keep the empty dropdown closed. Otherwise, Escape would close the dropdown instead of the dialog.
        dropdownOpened={false}
        description={
          hasTraefik
            ? 'Traefik routes these domains to the app. Leave empty to use a published port.'
            : 'Domains require the Traefik reverse proxy. Set it up on the Apps page.'
        }
        placeholder={isRouted ? '' : 'shop.example.com'}
        value={domains}
        onChange={(next) => form.set({ domains: next.map((each) => each.trim().toLowerCase()) })}
        error={form.errors['address']}
        data-autofocus
      />
      <TextInput
        {...plainText}
        label="Path"
        description="Route only requests under this path. Leave empty to route all paths."
        placeholder="/shop"
        {...form.text('path')}
        disabled={!isRouted}
      />
      <div className={classes.pair}>
        <TextInput
          {...plainText}
          label="User"
          description="Leave empty to allow access without a login."
          {...form.text('user')}
          disabled={!isRouted}
        />
        <PasswordInput
          label="Password"
          description={
            address.user !== '' && user === address.user
              ? 'Leave empty to keep the current password.'
              : 'Stored as a hash.'
          }
          {...form.text('password')}
          disabled={!isRouted || user === ''}
          autoComplete="new-password"
        />
      </div>
      <KeyValueEditor
        noun="response header"
        pairs={form.values.headers}
        onChange={(headers) => form.set({ headers })}
        disabled={!isRouted}
        keyPlaceholder="Strict-Transport-Security"
      />
    </SettingsForm>
  )
}
