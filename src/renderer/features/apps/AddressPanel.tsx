// Shows and edits an app's address and its Traefik route.
import { Button, Text } from '@mantine/core'
import { noAddress, readAppAddress, basicAuthKey, type AppAddress } from '#shared/apps/appAddress.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import { stableStringify } from '#shared/util/json.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { pickErrorMessages } from '#ui/form/validation.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { AddressFields } from '../addresses/AddressFields.tsx'
import { checkLogin, toAddress, toAddressValues } from '../addresses/addressValues.ts'
import classes from './Apps.module.css'
import { SettingsForm, validateSettings } from './SettingsForm.tsx'
import { SiteState } from './SiteState.tsx'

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
                  address={address ?? noAddress}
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
          ...(address?.redirect ? [{ label: 'Redirect', value: `to ${address.domains[0]}` }] : []),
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

function AddressDialog({ connectionId, app, address, hasTraefik, control }: AddressDialogProps) {
  const savedUser = address.user || undefined
  const form = useFormState({
    initial: toAddressValues(address),
    validate: (values) => {
      const errors = pickErrorMessages(checkLogin(values, savedUser))
      return Object.keys(errors).length > 0
        ? { errors }
        : validateSettings(app, { address: toAddress(values), from: { address } })
    },
  })
  const { password, ...newAddress } = toAddress(form.values)
  return (
    <SettingsForm
      connectionId={connectionId}
      control={control}
      action={form.data}
      masked={{ address: { ...newAddress, password: password && '…' } }}
      isReady={stableStringify(newAddress) !== stableStringify(address) || password !== ''}
    >
      <AddressFields
        values={form.values}
        onChange={form.set}
        getError={(field) => form.errors[field] ?? form.errors[`address.${field}`]}
        savedUser={savedUser}
        hasFocus
      >
        <Text size="xs" c="dimmed">
          {hasTraefik
            ? 'Without a domain, the app uses a published port.'
            : 'Domains require the Traefik reverse proxy. Set it up on the Sites page.'}
        </Text>
      </AddressFields>
    </SettingsForm>
  )
}
