// Asks the user to verify unknown SSH host keys. The user can compare the fingerprints visually and trust them,
// or paste the servers' fingerprints for Swarmdeck to compare.
import { Button, Group, Textarea } from '@mantine/core'
import { IconKey } from '@tabler/icons-react'
import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys as queryKeys } from '#api/queries.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatList, formatPlural } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { compareFingerprint, formatKeyType, getHostKeyPath } from './hostKey.ts'
import type { HostKeyDetails } from './sshErrorDetails.ts'
import classes from './HostKeyPrompt.module.css'

export interface KeyToVerify {
  readonly key: HostKeyDetails
  /** Usually the host's name. For a jump host, it also says how many hosts are reached through it. */
  readonly label: string
}

interface HostKeyPromptProps<Key> {
  readonly keys: readonly Key[]
  /** Called after the keys are saved. */
  readonly onTrusted: (keys: readonly Key[]) => Promise<unknown>
}

const outcomeOf = ({ key }: KeyToVerify, pasted: string) =>
  compareFingerprint(key.fingerprint, key.keyType, pasted).outcome

export function HostKeyPrompt<Key extends KeyToVerify>({ keys, onTrusted }: HostKeyPromptProps<Key>) {
  const client = useClient()
  const queryClient = useQueryClient()
  const [isOpen, setOpen] = useState(false)
  const [pasted, setPasted] = useState('')
  const trust = useMutation({
    mutationFn: async (verified: readonly Key[]) => {
      for (const { key } of verified) {
        const { host, port, gate, key: text } = key
        await client.connections.trustHostKey({ host, port, gate, key: text, remember: 'app' })
      }
      void queryClient.invalidateQueries({ queryKey: queryKeys.audits })
      await onTrusted(verified)
    },
  })
  const [first] = keys
  if (first === undefined) return null
  const isSingle = keys.length === 1
  const paste = (text: string) => {
    const matching = keys.filter((each) => outcomeOf(each, text) === 'agrees')
    // The lines of the verified servers must not count as a mismatch for the other servers.
    const isUnused = (line: string) => matching.every((each) => outcomeOf(each, line) !== 'agrees')
    setPasted(matching.length === keys.length ? '' : text.split('\n').filter(isUnused).join('\n'))
    if (matching.length > 0) trust.mutate(matching)
  }
  const mismatched = keys.filter((each) => outcomeOf(each, pasted) === 'differs')
  return (
    <section className={classes.prompt} aria-label="New host keys">
      <p className={classes.head}>
        <IconKey size={15} stroke={1.6} aria-hidden />
        <b>First connection to {isSingle ? first.label : formatPlural(keys.length, 'server')}</b>
        <span className={typography.note}>
          Compare {isSingle ? 'the' : 'each'} fingerprint with your provider’s or the server’s console.
        </span>
      </p>
      <ul className={classes.fingerprints}>
        {keys.map(({ key, label }) => (
          <li key={`${label} ${key.host}:${key.port} ${key.fingerprint}`}>
            <span className={classes.host}>
              {label.includes(key.host) ? label : `${label} (${key.host})`}
            </span>
            <code>{key.fingerprint}</code>
            <span className={typography.note}>{formatKeyType(key.keyType)}</span>
          </li>
        ))}
      </ul>
      {isOpen && (
        <div className={classes.instructions}>
          <p>Run this command on the server’s console:</p>
          <CommandLine
            commands={
              isSingle
                ? `ssh-keygen -lf ${getHostKeyPath(first.key.keyType)}`
                : 'for key in /etc/ssh/ssh_host_*_key.pub; do ssh-keygen -lf $key; done'
            }
            label="Command to show the fingerprint"
          />
          <Textarea
            label="Paste the output"
            description="Swarmdeck trusts the keys that match."
            value={pasted}
            onChange={(event) => paste(event.currentTarget.value)}
            rows={isSingle ? 1 : 3}
            classNames={{ input: classes.pasted ?? '' }}
            autoComplete="off"
            spellCheck={false}
          />
        </div>
      )}
      {pasted.trim() !== '' && !trust.isPending && (
        <ComparisonResult keys={keys} mismatched={mismatched} pasted={pasted} />
      )}
      {trust.error !== null && (
        <ErrorNotice error={errorData(trust.error)} title="The host key could not be saved." />
      )}
      <Group gap="xs">
        <Button loading={trust.isPending} disabled={mismatched.length > 0} onClick={() => trust.mutate(keys)}>
          {isSingle ? 'Trust this key' : 'Trust these keys'}
        </Button>
        <Button variant="subtle" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          How to verify
        </Button>
      </Group>
    </section>
  )
}

interface ComparisonResultProps {
  readonly keys: readonly KeyToVerify[]
  readonly mismatched: readonly KeyToVerify[]
  readonly pasted: string
}

function ComparisonResult({ keys, mismatched, pasted }: ComparisonResultProps) {
  const formatNames = (list: readonly KeyToVerify[]) => formatList(list.map(({ label }) => label))
  if (mismatched.length > 0)
    return (
      <StatusLabel status="bad" strong wrap>
        The fingerprint does not match {formatNames(mismatched)}. Do not trust the key: someone may be
        intercepting the connection.
      </StatusLabel>
    )
  return (
    <StatusLabel status="warn" wrap>
      {keys.some((each) => outcomeOf(each, pasted) === 'otherKind')
        ? `The text has no fingerprint of the key type that is listed for ${formatNames(keys)}.`
        : 'The text does not contain a complete SHA256 fingerprint.'}
    </StatusLabel>
  )
}
