// What has a good default and few people change: the addresses and port of the swarm's own networks, autolock, the test.
import { Button, Checkbox, Select, Switch, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import { plainText } from '../../../ui/form/inputProps.ts'
import { useFormState } from '../../../ui/form/useFormState.ts'
import type { Validated } from '../../../ui/form/validation.ts'
import { formatList } from '../../../ui/format.ts'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import { Folded } from '../Folded.tsx'
import { planOf, withPlan } from '../plans.ts'
import { useSetup } from '../setupContext.ts'
import { coveredAddresses, enginePool, freePool, poolSentence } from './addressPools.ts'
import { advancedWords, formOf, readForm, type AdvancedForm } from './advancedFields.ts'
import classes from '../Setup.module.css'

export function AdvancedPanel() {
  const { setup, names, change } = useSetup()
  const { choices, kind } = setup
  const form = useFormState({
    initial: formOf(choices),
    validate: (typed): Validated<Partial<typeof choices>> => {
      const read = readForm(typed, choices)
      return 'errors' in read ? { errors: { ...read.errors } } : { data: read.choices }
    },
  })
  const { values, errors } = form
  // Every valid edit is saved immediately.
  const edit = (part: Partial<AdvancedForm>) => {
    form.set(part)
    form.submit((changed) => change(changed))
  }
  const text = (field: 'pools' | 'subnetSize' | 'dataPathPort' | 'verifyImage') => ({
    ...form.text(field),
    onChange: (event: { readonly currentTarget: { readonly value: string } }) =>
      edit({ [field]: event.currentTarget.value }),
    ...plainText,
  })
  const said = setup.notReady?.field?.startsWith('choices.options') === true ? setup.notReady.message : null
  /** With the swarm made there is nothing to choose of these any more. */
  const isFixed = setup.inside.length > 0
  const subnet = Number(values.subnetSize)
  return (
    <Folded
      title="Advanced"
      summary={advancedWords(choices, kind)}
      isHeldOpen={
        Object.keys(errors).length > 0 ||
        said !== null ||
        setup.notReady?.field?.endsWith('.advertise') === true
      }
      always={
        kind === 'new' &&
        !isFixed && <Covered pools={values.pools} subnet={subnet} onPool={(pools) => edit({ pools })} />
      }
    >
      {kind === 'new' && (
        <>
          <Row>
            <TextInput
              label="Addresses for the swarm’s networks"
              description="Services reach each other over overlay networks, which span all machines. They are cut from here."
              placeholder={`Default: ${enginePool}`}
              disabled={isFixed}
              {...text('pools')}
            />
            <TextInput
              label="Size of each network"
              description={
                poolSentence(values.pools, subnet) ??
                'Bits of its address: a smaller number is a larger network.'
              }
              inputMode="numeric"
              leftSection="/"
              disabled={isFixed}
              {...text('subnetSize')}
            />
            <TextInput
              label="Port between the machines"
              description="UDP, carries all traffic of these networks (data path). Another one where 4789 is taken, as by VMware NSX."
              inputMode="numeric"
              disabled={isFixed}
              {...text('dataPathPort')}
            />
          </Row>
          {said !== null && <StatusWord status="bad">{said}</StatusWord>}
          <Switch
            label="Autolock: lock managers when they restart"
            description={
              choices.options.autolock
                ? 'A copied disk gives nothing away, but a restarted manager waits for the unlock key. The key is shown at the end: store it.'
                : 'Managers come back by themselves. Whoever copies a manager’s disk can read the swarm’s secrets. Can be changed later.'
            }
            checked={choices.options.autolock}
            disabled={isFixed}
            onChange={(event) => {
              const autolock = event.currentTarget.checked
              change((now) => ({ options: { ...now.choices.options, autolock } }))
            }}
          />
        </>
      )}
      <Addresses names={names} />
      <Row>
        <Checkbox
          label="Test the network between all machines at the end"
          description="A container on each sends to every other, and is removed again."
          checked={values.verify}
          onChange={(event) => edit({ verify: event.currentTarget.checked })}
        />
        {values.verify && (
          <TextInput
            label="Image for the test"
            description="Every machine pulls it; it needs sh, nc and httpd, as busybox has."
            {...text('verifyImage')}
          />
        )}
      </Row>
    </Folded>
  )
}

const Row = ({ children }: { readonly children: ReactNode }) => (
  <div className={classes.fieldsRow}>{children}</div>
)

interface CoveredProps {
  readonly pools: string
  readonly subnet: number
  readonly onPool: (pool: string) => void
}

/** Machines whose own addresses the swarm's networks would soon take: they could not be reached from services. */
function Covered({ pools, subnet, onPool }: CoveredProps) {
  const { setup, names } = useSetup()
  const covered = coveredAddresses(setup, pools, subnet)
  if (covered.length === 0) return null
  const of = [...new Set(covered.map((each) => names.get(each.machineId) ?? each.address))]
  const free = freePool(setup, subnet)
  return (
    <div className={classes.covered}>
      <StatusWord status="warn">
        The swarm’s networks would take addresses of{' '}
        {of.length > 3 ? `${of.length} machines` : formatList(of)}.
      </StatusWord>
      {free !== null && (
        <Button size="xs" variant="default" onClick={() => onPool(free)}>
          Use {free} instead
        </Button>
      )}
    </div>
  )
}

/** Only machines with several addresses have a choice. */
function Addresses({ names }: { readonly names: ReadonlyMap<string, string> }) {
  const { setup, change } = useSetup()
  const several = setup.checks.filter(
    ({ machineId, facts }) => names.has(machineId) && (facts?.addresses.length ?? 0) > 1,
  )
  if (several.length === 0) return null
  return (
    <fieldset className={classes.addresses}>
      <legend>Where the others reach each machine</legend>
      {several.map(({ machineId, facts }) => (
        <Select
          key={machineId}
          label={names.get(machineId)}
          data={(facts?.addresses ?? []).map((each) => ({
            value: each.address,
            label: `${each.address} on ${each.interface}`,
          }))}
          value={planOf(setup, machineId).advertise ?? setup.places[machineId]?.address ?? null}
          disabled={setup.inside.includes(machineId)}
          error={
            setup.notReady?.field === `choices.plans.${machineId}.advertise` ? setup.notReady.message : null
          }
          onChange={(advertise) => change((now) => withPlan(now, machineId, { advertise }))}
        />
      ))}
    </fieldset>
  )
}
