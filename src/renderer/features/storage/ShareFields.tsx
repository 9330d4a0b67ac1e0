// Form fields for an NFS or CIFS share.
import { Button, Checkbox, Input, PasswordInput, SegmentedControl, Select, TextInput } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { cifsVersions, nfsVersions } from '#shared/model/data/networkShare.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import typography from '#ui/typography.module.css'
import { emptyShare, fieldsFromAddress, type ShareForm } from './shareForm.ts'
import classes from './Storage.module.css'
import { ExportCommands } from './ExportCommands.tsx'
import { isNodeServer } from '#shared/storage/fileServer.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'

export interface ShareFieldsProps {
  readonly connectionId: string
  readonly form: ShareForm
  readonly errors: FieldErrors
  readonly onChange: (part: Partial<ShareForm>) => void
  /**
   * True if a password is saved for the selected share. That password is used if the password field is left
   * empty.
   */
  readonly hasPassword: boolean
}

export function ShareFields({ connectionId, form, errors, onChange, hasPassword }: ShareFieldsProps) {
  const text = (name: 'server' | 'path' | 'share' | 'user' | 'domain' | 'extra') => ({
    value: form[name],
    error: form[name] === '' ? undefined : errors[name],
    onChange: (event: { readonly currentTarget: HTMLInputElement }) =>
      onChange({ [name]: event.currentTarget.value }),
    ...plainText,
  })
  // If the user enters a full share address, split it into fields when the input loses focus. Splitting on each
  // keystroke would break up a partial address such as `nas:/`.
  const typedAddress = fieldsFromAddress(form.server)
  const serverNode = useClusterSelect(
    ({ nodes }) => nodes.find((node) => isNodeServer(node, form.server.trim()))?.hostname,
  )
  return (
    <div className={classes.form}>
      <TextInput
        label="Server"
        description={String.raw`Or paste a full address: nas:/srv/data, \\nas\team, a URL or an fstab line.`}
        placeholder="10.0.0.5"
        {...text('server')}
        {...(typedAddress === null ? {} : { error: undefined, onBlur: () => onChange(typedAddress) })}
        onPaste={(event) => {
          const fields = fieldsFromAddress(event.clipboardData.getData('text'))
          if (fields === null) return
          event.preventDefault()
          onChange(fields)
        }}
      />
      {serverNode !== undefined && (
        <StatusLabel status="warn" wrap>
          This server is the node {serverNode}. If it fails, the share’s services stop working on every node.
        </StatusLabel>
      )}
      {form.kind === 'nfs' ? (
        <>
          <Exports connectionId={connectionId} server={form.server} onChoose={(path) => onChange({ path })}>
            <TextInput
              label="Export"
              description="With NFS 4, the path is relative to the server’s root export."
              placeholder="/srv/data"
              {...text('path')}
            />
          </Exports>
          <ExportCommands path={form.path} onPathChange={(path) => onChange({ path })} />
          <div className={classes.pair}>
            <Select
              label="Version"
              data={[...nfsVersions]}
              value={form.nfsVersion}
              onChange={(value) => onChange({ nfsVersion: value ?? emptyShare.nfsVersion })}
            />
            <Input.Wrapper label="If the server is unreachable" labelElement="div">
              <SegmentedControl
                fullWidth
                aria-label="If the server is unreachable"
                data={[
                  { value: 'hard', label: 'Wait (hard)' },
                  { value: 'soft', label: 'Fail (soft)' },
                ]}
                value={form.retry}
                onChange={(value) => onChange({ retry: value === 'soft' ? 'soft' : 'hard' })}
              />
            </Input.Wrapper>
          </div>
          <p className={classes.description}>
            {form.retry === 'hard'
              ? 'Applications wait until the server is back, so no data is lost. A waiting container cannot be stopped.'
              : 'Applications get an error after a timeout, and pending writes may be lost. Use this option for read-only workloads, not for databases.'}
          </p>
        </>
      ) : (
        <>
          <TextInput label="Share" placeholder="team" {...text('share')} />
          <div className={classes.pair}>
            <TextInput label="User" placeholder="Leave empty for guest access" {...text('user')} />
            <PasswordInput
              label="Password"
              value={form.password}
              placeholder={hasPassword ? 'Saved password' : ''}
              error={errors['password']}
              disabled={form.user === ''}
              onChange={(event) => onChange({ password: event.currentTarget.value })}
              autoComplete="new-password"
            />
          </div>
          <div className={classes.pair}>
            <TextInput label="Domain" {...text('domain')} />
            <Select
              label="Version"
              data={[{ value: 'auto', label: 'Automatic' }, ...cifsVersions]}
              value={form.cifsVersion}
              onChange={(value) => onChange({ cifsVersion: value ?? 'auto' })}
            />
          </div>
        </>
      )}
      <TextInput
        label="Additional options"
        description="Mount options, separated by commas."
        placeholder={form.kind === 'nfs' ? 'noatime,timeo=100' : 'uid=1000,file_mode=0640'}
        {...text('extra')}
      />
      <Checkbox
        label="Read only"
        checked={form.readOnly}
        onChange={(event) => onChange({ readOnly: event.currentTarget.checked })}
      />
    </div>
  )
}

interface ExportsProps {
  readonly connectionId: string
  readonly server: string
  readonly onChoose: (path: string) => void
  readonly children: React.ReactNode
}

function Exports({ connectionId, server, onChoose, children }: ExportsProps) {
  const client = useClient()
  const browse = useMutation({ mutationFn: () => client.volumes.exports({ connectionId, server }) })
  const exportList = browse.data
  return (
    <>
      <div className={classes.withButton}>
        {children}
        <Button
          variant="default"
          loading={browse.isPending}
          disabled={server.trim() === ''}
          onClick={() => browse.mutate()}
        >
          Browse
        </Button>
      </div>
      {browse.isError && <ErrorNotice error={errorData(browse.error)} />}
      {exportList !== undefined && (
        <div className={classes.exports} role="group" aria-label="Exports on the server">
          <span className={classes.description}>
            {exportList.exports.length === 0 ? 'No exports are' : 'Exports'} visible from{' '}
            {exportList.hostname}:
          </span>
          {exportList.exports.map(({ path, clients }) => (
            <div key={path} className={classes.buttons}>
              <Button size="xs" variant="subtle" onClick={() => onChoose(path)}>
                {path}
              </Button>
              <span className={typography.small}>{clients}</span>
            </div>
          ))}
        </div>
      )}
    </>
  )
}
