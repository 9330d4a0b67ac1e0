// Dialog for setting up Traefik or changing its settings.
import { Select, Switch, TextInput } from '@mantine/core'
import { maskDnsValues, type ProxyOptions } from '#shared/model/apps/proxy.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { DnsChallengeFields } from './DnsChallengeFields.tsx'

/**
 * @param managers the managers' hostnames
 * @param settings the current settings, or null if Traefik is not set up
 */
export const openProxyDialog = (
  connectionId: string,
  managers: readonly string[],
  settings: ProxyOptions | null,
): void =>
  openDialog(
    settings === null ? 'Set up Traefik' : 'Traefik settings',
    (control) => (
      <ProxyDialog connectionId={connectionId} managers={managers} settings={settings} control={control} />
    ),
    560,
  )

interface ProxyDialogProps {
  readonly connectionId: string
  readonly managers: readonly string[]
  readonly settings: ProxyOptions | null
  readonly control: DialogControl
}

function ProxyDialog({ connectionId, managers, settings, control }: ProxyDialogProps) {
  const initial = {
    node: managers[0] ?? '',
    email: '',
    staging: false,
    redirect: true,
    domain: '',
    ...settings,
    dns: settings?.dns ?? null,
  }
  const form = useFormState({
    initial,
    validate: (values) => validateAction({ kind: 'app.proxy', ...values }),
    quietIfEmpty: ['email'],
  })
  const { dns } = form.values
  const hasValues = !Object.values(dns?.variables ?? {}).includes('')
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      onClose={control.close}
      confirm={settings === null ? 'Set up Traefik' : 'Change settings'}
      isReady={hasValues && (settings === null || form.isDirty)}
      masked={{ dns: dns && maskDnsValues(dns, '') }}
    >
      <p>
        Domains need a reverse proxy. Traefik receives requests on ports 80 and 443, routes each domain to its
        service, and gets free HTTPS certificates from Let’s Encrypt.
      </p>
      <TextInput
        label="Email for Let’s Encrypt"
        type="email"
        placeholder="ops@example.com"
        {...form.text('email')}
        autoComplete="off"
        data-autofocus
      />
      <Select
        label="Manager"
        description="Point your domains to this node, which also stores the certificates."
        data={[...managers]}
        {...form.select('node')}
      />
      <TextInput
        label="Domain for new apps"
        description="Optional. If you enter example.com, an app named shop will use shop.example.com by default."
        placeholder="example.com"
        {...form.text('domain')}
        {...plainText}
      />
      <DnsChallengeFields
        value={dns}
        saved={initial.dns}
        errors={form.errors}
        onChange={form.field('dns').onChange}
      />
      <Switch
        label="Staging certificates"
        description="For testing only, because browsers do not trust staging certificates. Turn this off after the first certificate is issued."
        {...form.checkbox('staging')}
      />
      <Switch label="Redirect HTTP to HTTPS" {...form.checkbox('redirect')} />
    </DraftActionForm>
  )
}
