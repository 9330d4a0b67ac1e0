// A form that creates an access token for a person or a script. After it is submitted, the form is replaced by
// the new token, which is shown only once.
import { Button, MultiSelect, SegmentedControl, Select, TagsInput, TextInput } from '@mantine/core'
import { useMutation, useQueries, useQueryClient } from '@tanstack/react-query'
import { role, type Role } from '#shared/access/access.ts'
import { personDraft } from '#shared/model/person.ts'
import { stackName } from '#shared/model/swarm/stack.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { isLoopbackHost } from '#shared/util/loopback.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate, mapErrorToFields } from '#ui/form/validation.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { roleDescriptions, stackOperatorDescription, formatDay, roleNames } from './roleLabels.ts'
import classes from './People.module.css'

const EXPIRY_OPTIONS_DAYS = [7, 30, 90, 365]
const inDays = (days: number): Date => new Date(Date.now() + days * DAY_MS)

interface TokenValues {
  readonly name: string
  readonly role: Role
  readonly clusters: string[]
  readonly stacks: string[]
  readonly days: string
}

const INITIAL_VALUES: TokenValues = { name: '', role: 'viewer', clusters: [], stacks: [], days: '90' }

function validateToken({ clusters, days, ...values }: TokenValues) {
  const stacks = values.role === 'admin' ? [] : values.stacks
  const invalid = stacks.find((each) => !stackName.safeParse(each).success)
  const draft = {
    ...values,
    clusters: clusters.length === 0 ? null : clusters,
    stacks: stacks.length === 0 ? null : stacks,
    expiresAt: days === '' ? null : inDays(Number(days)).toISOString(),
  }
  return validate(personDraft, draft, {
    stacks: invalid && `${invalid}: ${stackName.safeParse(invalid).error?.issues[0]?.message}`,
  })
}

export function CreateTokenForm({ onClose }: { readonly onClose: () => void }) {
  const client = useClient()
  const cache = useQueryClient()
  const { list } = useConnections()
  const form = useFormState({
    initial: INITIAL_VALUES,
    validate: validateToken,
    quietIfEmpty: ['name'],
    toFieldErrors: mapErrorToFields('name'),
  })
  const selectedRole = form.values.role
  const stacks = selectedRole === 'admin' ? [] : form.values.stacks
  const description =
    selectedRole === 'operator' && stacks.length > 0
      ? stackOperatorDescription
      : roleDescriptions[selectedRole]
  const stackNames = useStackNames(form.values.clusters)
  const add = useMutation({
    mutationFn: (draft: NonNullable<typeof form.data>) => client.people.add(draft),
    onSettled: () => cache.invalidateQueries({ queryKey: keys.people }),
  })
  if (add.data !== undefined)
    return <CreatedToken name={add.data.person.name} token={add.data.token} onClose={onClose} />
  return (
    <Panel title="New token">
      <form className={classes.form} onSubmit={form.onSubmit((draft) => add.mutateAsync(draft))}>
        <TextInput
          label="Name"
          description="Give each person or script its own token, so that Activity shows who did what."
          {...form.text('name')}
          onChange={(event) => {
            form.set({ name: event.currentTarget.value })
            form.setFailure(null)
          }}
          {...plainText}
          autoFocus
        />
        <div>
          <span className={classes.label}>Role</span>
          <SegmentedControl
            aria-label="Role"
            fullWidth
            {...form.field('role')}
            data={role.options.map((value) => ({ value, label: roleNames[value] }))}
          />
          <div className={classes.about}>
            <p>{description}</p>
            {/* Reserves the height. A click on Create token can add a stack, and must not move the button. */}
            {selectedRole === 'operator' && <p aria-hidden>{stackOperatorDescription}</p>}
          </div>
        </div>
        <MultiSelect
          label="Only these clusters"
          description="Leave empty to allow all clusters, including future ones."
          data={(list ?? []).map(({ connection: { id, name: label } }) => ({ value: id, label }))}
          {...form.field('clusters')}
          searchable
        />
        <TagsInput
          label="Only these stacks"
          description={
            selectedRole === 'admin'
              ? 'Admins have access to all stacks.'
              : 'Leave empty to allow access to all stacks and nodes. You can enter stacks that are not deployed yet.'
          }
          data={stackNames}
          {...form.field('stacks')}
          value={stacks}
          splitChars={[',', ' ']}
          disabled={selectedRole === 'admin'}
        />
        <Select
          label="Expires"
          data={[
            ...EXPIRY_OPTIONS_DAYS.map((each) => ({
              value: String(each),
              label: `in ${each} d, ${formatDay(inDays(each))}`,
            })),
            { value: '', label: 'never' },
          ]}
          {...form.select('days')}
        />
        {form.failure !== null && <ErrorNotice error={form.failure} />}
        <DialogFooter
          onCancel={onClose}
          submitLabel="Create token"
          disabled={!form.isValid}
          isPending={form.isPending}
        />
        <p className={classes.faint}>
          The token is shown only once. You can copy it as a sign-in link, or as plain text to use in scripts.
        </p>
      </form>
    </Panel>
  )
}

/**
 * Returns the names of the stacks in the given clusters, or in all clusters if `clusters` is empty.
 * Disconnected clusters are skipped.
 */
function useStackNames(clusters: readonly string[]): string[] {
  const client = useClient()
  const connected = (useConnections().list ?? []).filter(
    ({ connection: { id }, glance }) =>
      glance.link.state === 'connected' && (clusters.length === 0 || clusters.includes(id)),
  )
  const lists = useQueries({
    queries: connected.map(({ connection: { id: connectionId } }) => ({
      queryKey: [...keys.connection(connectionId), 'stackNames'],
      queryFn: ({ signal }: { signal: AbortSignal }) => client.stacks.list({ connectionId }, { signal }),
    })),
  })
  return [...new Set(lists.flatMap(({ data = [] }) => data.map(({ name }) => name)))].sort()
}

interface CreatedTokenProps {
  readonly name: string
  readonly token: string
  readonly onClose: () => void
}

function CreatedToken({ name, token, onClose }: CreatedTokenProps) {
  const { origin, pathname, hostname } = location
  const isLocal = isLoopbackHost(hostname)
  return (
    <Panel title={`Token for ${name}`}>
      <div className={classes.form}>
        <p>Copy the token now. It will not be shown again.</p>
        <pre className={classes.token} tabIndex={0} aria-label="Token">
          {token}
        </pre>
        <div className={classes.buttons}>
          <CopyButton
            text={`${origin}${pathname}#token=${token}`}
            label="Copy link"
            variant="text"
            size="sm"
          />
          <CopyButton text={token} label="Copy token" variant="text" size="sm" />
          <Button size="md" onClick={onClose}>
            Done
          </Button>
        </div>
        {isLocal && (
          <p className={classes.faint}>
            The link points to {hostname}. To use the link on another computer, first open an SSH tunnel to
            Swarmdeck’s port.
          </p>
        )}
      </div>
    </Panel>
  )
}
