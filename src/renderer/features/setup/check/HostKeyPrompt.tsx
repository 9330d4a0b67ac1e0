// Asks the user to verify unknown SSH host keys. The user can compare the fingerprints visually and confirm,
// or paste the servers' fingerprints for Swarmdeck to compare.
import { Checkbox, Textarea, UnstyledButton } from '@mantine/core'
import { IconKey } from '@tabler/icons-react'
import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '../../../api/ApiProvider.tsx'
import { keys as queryKeys } from '../../../api/queries.ts'
import { CommandLine } from '../../../ui/CommandLine.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { formatList, formatPlural } from '../../../ui/format.ts'
import { StatusLabel } from '../../../ui/StatusLabel.tsx'
import typography from '../../../ui/typography.module.css'
import { compareFingerprint, getHostKeyPath } from '../../connections/hostKey.ts'
import { trustKeys } from '../../connections/HostKeyComparison.tsx'
import { useSetup } from '../setupContext.ts'
import { useAsyncRequest } from '../useAsyncRequest.ts'
import type { UnknownKey } from './hostKeys.ts'
import classes from '../Setup.module.css'

const outcomeOf = ({ key }: UnknownKey, pasted: string) =>
  compareFingerprint(key.fingerprint, key.keyType, pasted).outcome

export function HostKeyPrompt({ keys }: { readonly keys: readonly UnknownKey[] }) {
  const { setup } = useSetup()
  const client = useClient()
  const queryClient = useQueryClient()
  const request = useAsyncRequest()
  const [isOpen, setOpen] = useState(false)
  const [pasted, setPasted] = useState('')
  const [first] = keys
  if (first === undefined) return null
  const singleKey = keys.length === 1 ? first : null
  const trust = (verified: readonly UnknownKey[]) =>
    request.run(async () => {
      await trustKeys(client, verified)
      void queryClient.invalidateQueries({ queryKey: queryKeys.audits })
      await client.setup.check({ id: setup.id, machineIds: verified.flatMap((each) => each.machineIds) })
    })
  const paste = (text: string) => {
    setPasted(text)
    const matching = keys.filter((each) => outcomeOf(each, text) === 'agrees')
    if (matching.length > 0) void trust(matching)
  }
  return (
    <section
      className={classes.key}
      aria-label={singleKey === null ? 'New host keys' : `First connection to ${singleKey.label}`}
    >
      <p className={classes.keyHead}>
        <IconKey size={15} stroke={1.6} aria-hidden />
        <b>First connection to {singleKey?.label ?? formatPlural(keys.length, 'server')}</b>
        <span className={typography.note}>
          {singleKey === null ? 'their host keys are' : 'its host key is'} not known yet, which is normal for
          a new server
        </span>
      </p>
      <ul className={classes.fingerprints}>
        {keys.map((each) => (
          <li key={`${each.key.host}:${each.key.port} ${each.key.fingerprint}`}>
            {singleKey === null && <span>{each.label}</span>}
            <code>{each.key.fingerprint}</code>
          </li>
        ))}
      </ul>
      <div className={classes.keyFoot}>
        <Checkbox
          label={
            singleKey === null
              ? 'I verified that each server shows the fingerprint listed here'
              : `I verified that ${singleKey.label}’s fingerprint matches`
          }
          checked={request.busy}
          disabled={request.busy}
          onChange={() => void trust(keys)}
        />
        <UnstyledButton className={classes.link} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          How to verify
        </UnstyledButton>
      </div>
      {isOpen && (
        <div className={classes.instructions}>
          <p>
            Look up the fingerprint at your hosting provider, or run this command on the server’s console:
          </p>
          <CommandLine
            commands={
              singleKey === null
                ? 'for key in /etc/ssh/ssh_host_*_key.pub; do ssh-keygen -lf $key; done'
                : `ssh-keygen -lf ${getHostKeyPath(singleKey.key.keyType)}`
            }
            label="Command to show the fingerprint"
          />
          <Textarea
            label={singleKey === null ? 'Or paste the full output from all servers' : 'Or paste the output'}
            value={pasted}
            onChange={(event) => paste(event.currentTarget.value)}
            rows={singleKey === null ? 3 : 1}
            classNames={{ input: classes.textarea ?? '' }}
            autoComplete="off"
            spellCheck={false}
          />
          {pasted.trim() !== '' && !request.busy && <ComparisonResult keys={keys} pasted={pasted} />}
        </div>
      )}
      {request.error !== null && (
        <ErrorNotice error={request.error} title="The host key could not be saved." />
      )}
    </section>
  )
}

function ComparisonResult({
  keys,
  pasted,
}: {
  readonly keys: readonly UnknownKey[]
  readonly pasted: string
}) {
  const [first] = keys
  if (first !== undefined && keys.length === 1) {
    const outcome = outcomeOf(first, pasted)
    if (outcome === 'differs')
      return (
        <StatusLabel status="bad" strong>
          The fingerprint does not match. Do not trust this key: someone may be intercepting the connection.
        </StatusLabel>
      )
    return (
      <StatusLabel status="warn">
        {outcome === 'otherKind'
          ? 'The fingerprint you pasted is for a different key type, so it cannot verify this host key.'
          : 'The text does not contain a complete SHA256 fingerprint.'}
      </StatusLabel>
    )
  }
  return (
    <StatusLabel status="warn">
      No matching fingerprint for {formatList(keys.map((each) => each.label))}
    </StatusLabel>
  )
}
