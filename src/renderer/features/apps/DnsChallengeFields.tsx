// The fields that choose how Let's Encrypt validates a domain.
import { Autocomplete, Select, TagsInput } from '@mantine/core'
import type { DnsChallenge } from '#shared/model/apps/proxy.ts'
import { plainText } from '#ui/form/inputProps.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { ValueInput } from '#ui/form/ValueInput.tsx'

const PROVIDER_VARIABLES = new Map([
  ['cloudflare', ['CF_DNS_API_TOKEN']],
  ['digitalocean', ['DO_AUTH_TOKEN']],
  ['hetzner', ['HETZNER_API_TOKEN']],
  ['ovh', ['OVH_ENDPOINT', 'OVH_APPLICATION_KEY', 'OVH_APPLICATION_SECRET', 'OVH_CONSUMER_KEY']],
  ['route53', ['AWS_SHARED_CREDENTIALS']],
])
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  OVH_ENDPOINT: 'For example, ovh-eu.',
  AWS_SHARED_CREDENTIALS: 'Paste an AWS credentials file. Its default profile needs the keys and a region.',
}

interface DnsChallengeFieldsProps {
  readonly value: DnsChallenge | null
  readonly saved: DnsChallenge | null
  readonly errors: FieldErrors
  readonly onChange: (value: DnsChallenge | null) => void
}

export function DnsChallengeFields({ value, saved, errors, onChange }: DnsChallengeFieldsProps) {
  const names = Object.keys(value?.variables ?? {})
  const toEmpty = (name: string) => (saved?.variables[name] === null ? null : '')
  const change = (provider: string, newNames: readonly string[], values = value?.variables) =>
    onChange({
      provider,
      variables: Object.fromEntries(newNames.map((name) => [name, values?.[name] || toEmpty(name)])),
    })
  return (
    <>
      <Select
        label="Domain validation"
        data={[
          { value: 'http', label: 'HTTP challenge, for public servers' },
          { value: 'dns', label: 'DNS challenge, also for private servers' },
        ]}
        value={value === null ? 'http' : 'dns'}
        allowDeselect={false}
        onChange={(kind) => onChange(kind === 'dns' ? (saved ?? { provider: '', variables: {} }) : null)}
      />
      {value !== null && (
        <>
          <Autocomplete
            label="DNS provider"
            description="Choose one, or enter any code from go-acme.github.io/lego/dns."
            data={[...PROVIDER_VARIABLES.keys()]}
            value={value.provider}
            error={value.provider !== '' && errors['dns.provider']}
            onChange={(provider) => change(provider, PROVIDER_VARIABLES.get(provider) ?? names)}
            {...plainText}
          />
          <TagsInput
            label="Variable names"
            value={names}
            error={errors['dns.variables']}
            onChange={(newNames) => change(value.provider, newNames)}
            {...plainText}
          />
          {names.map((name) => (
            <ValueInput
              key={name}
              isSecret
              label={name}
              description={DESCRIPTIONS[name]}
              placeholder={toEmpty(name) === null ? 'Unchanged' : ''}
              value={value.variables[name] ?? ''}
              onChange={({ currentTarget }) =>
                change(value.provider, names, { ...value.variables, [name]: currentTarget.value })
              }
              {...plainText}
            />
          ))}
        </>
      )}
    </>
  )
}
