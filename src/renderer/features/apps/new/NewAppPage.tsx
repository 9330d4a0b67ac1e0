// The New app form. The user enters a repository, and the other fields are prefilled from it.
import { Button } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { Link, useNavigate, useSearchParams } from 'react-router'
import type { ActionInput } from '#shared/actions/index.ts'
import type { AppPlan, AppSource } from '#shared/model/apps/app.ts'
import { defaultDomain } from '#shared/apps/newAppDefaults.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import { address } from '#api/pageUrls.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { objectNamesQuery } from '#api/queries.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { ConsequenceList, splitConsequences } from '#ui/dialog/ConsequenceList.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { usePreview } from '../../actions/ActionForm.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { describeDraftStorage, DraftNotice } from '../../drafts/DraftNotice.tsx'
import { useFormDraft } from '../../drafts/useDraft.ts'
import { ImageDistributionPanel } from './ImageDistributionPanel.tsx'
import { DetectedSettingsPanel } from './DetectedSettingsPanel.tsx'
import classes from './NewApp.module.css'
import {
  toCreateSecretAction,
  toDeployAction,
  findFormProblem,
  suggestAppName,
  planNewSecrets,
  toPreviewAction,
  getProxySettings,
  getSaveDockerfileOption,
  getVariables,
  toPlanOverrides,
  withoutDockerfileEdits,
  withoutVariables,
  type Edits,
  type NewSecret,
} from './newAppForm.ts'
import { DeployPreviewPanel } from './DeployPreviewPanel.tsx'
import { RepositoryPanel } from './RepositoryPanel.tsx'
import { RuntimePanel } from './RuntimePanel.tsx'
import { useRepository, type RepositoryInspection } from './useRepository.ts'
import { DomainPanel } from './DomainPanel.tsx'
import { RiskNotice, useRiskConsent } from '../../actions/RiskNotice.tsx'

export interface AppDraft {
  readonly source: AppSource
  readonly edits: Edits
}
const emptyDraft: AppDraft = { source: { url: '', ref: '', path: '' }, edits: {} }

export function NewAppPage() {
  const { connection, services, nodes } = useCluster()
  const { client, drafts } = useApi()
  const navigate = useNavigate()
  const blocked = useDisabledReason()
  const [search] = useSearchParams()
  const [source, setSource] = useState(emptyDraft.source)
  const [edits, setEdits] = useState(emptyDraft.edits)
  // `again` names an app whose first deploy failed. Its form values are kept under its name.
  const draftKey = { connectionId: connection.id, form: 'app', subject: search.get('again') ?? '' } as const
  const formDraft = useFormDraft<AppDraft>(
    draftKey,
    source.url === '' && Object.keys(edits).length === 0 ? null : { source, edits },
    (draft) => {
      setSource((draft ?? emptyDraft).source)
      setEdits((draft ?? emptyDraft).edits)
    },
  )
  const change = (changes: Partial<Edits>) => setEdits((previous) => ({ ...previous, ...changes }))
  const repository = useRepository(source)
  const { found, refs } = repository
  const hasCommits = refs === undefined || refs.branches.length > 0
  const { plan, isPlanned, planError } = usePlan(found, edits)
  const saveOption = found === null ? null : getSaveDockerfileOption(found, refs, connection.demo)
  const saveDockerfile = saveOption?.disabledReason === null && edits.saveDockerfile === true
  // An earlier deploy attempt may have committed the generated Dockerfile to the repository. The committed
  // file already includes the user's build settings, so remove those settings from the form.
  if (found?.plan.type === 'dockerfile' && edits.saveDockerfile === true)
    setEdits(withoutDockerfileEdits(edits))

  const traefik = services.find(({ image }) => isTraefik(image))
  const name = edits.name ?? suggestAppName(source)
  const domain = edits.domain ?? defaultDomain(name, services)
  const managers = nodes.filter(({ role }) => role === 'manager').map(({ hostname }) => hostname)
  const proxySettings = getProxySettings(edits, managers)
  const proxy = traefik === undefined && domain !== '' ? proxySettings : null
  const proxyKey = JSON.stringify(proxy)
  const { secretNames, createSecrets } = useNewSecrets(name, plan, edits)
  const create = useMutation({
    mutationFn: async (wanted: ActionInput) => {
      await createSecrets()
      return client.actions.run({ connectionId: connection.id, action: wanted })
    },
    onSuccess: (operation) => {
      formDraft.finish()
      drafts.open<AppDraft>({ ...draftKey, subject: name }).replace({ source, edits }, operation.id)
    },
  })
  // After submission, the new service can appear before this page closes. Without this flag, the form would
  // report that the name is taken.
  const isCreating = create.isPending || create.isSuccess
  const validated = useMemo(
    () =>
      found === null || plan === null
        ? null
        : toDeployAction({
            found,
            plan,
            edits,
            name,
            domain,
            secretNames,
            proxy,
            hasCommits,
            saveDockerfile,
          }),
    // `proxy` is a new object on every render, so depend on `proxyKey` instead.
    // oxlint-disable-next-line react/exhaustive-deps
    [found, plan, edits, name, domain, secretNames, proxyKey, hasCommits, saveDockerfile],
  )
  const errors = validated?.errors ?? {}
  const action = validated?.data ?? null
  const formProblem =
    plan === null
      ? null
      : planError !== null
        ? { text: planError.message.replace(/\.$/, ''), variables: [] }
        : findFormProblem({
            dockerfile: edits.dockerfile ?? plan.dockerfile,
            variables: getVariables(plan, edits),
            edits,
            errors,
            name,
            proxy,
            isTaken: !isCreating && services.some((each) => each.name === name),
          })

  const [debouncedAction] = useDebouncedValue(action, 250)
  const { preview, isCurrent, error } = useDeployPreview(connection.id, debouncedAction, secretNames)
  const consent = useRiskConsent(error === null ? preview : null, null)
  /** Opens the new app's page. Not called if the user has already left this page. */
  const showApp = () => void navigate(address.app(connection.id, name))
  const disabledReason = !repository.isCurrent
    ? repository.isReading
      ? 'The repository is being read'
      : 'The repository has not been read yet'
    : formProblem !== null
      ? formProblem.text
      : error !== null
        ? error.message
        : !isPlanned || action === null || debouncedAction !== action || !isCurrent
          ? 'Planning the deploy'
          : consent.isMissing
            ? 'Resolve or accept the risk first'
            : null
  const { warnings } = splitConsequences((error === null && preview?.consequences) || [])
  const isFailing = warnings[0]?.tone === 'bad' || consent.risks.length > 0
  const createError = create.error === null ? null : errorData(create.error)
  return (
    <DetailPage
      head={
        <DetailHeader
          crumb={{ label: 'Apps', to: address.apps(connection.id) }}
          title="New app"
          note={describeDraftStorage(formDraft.state)}
        />
      }
    >
      <DraftNotice {...formDraft} />
      <div className={classes.scroll}>
        <div className={classes.columns}>
          <div className={classes.column}>
            <RepositoryPanel
              source={source}
              onChange={(changes) => setSource((previous) => ({ ...previous, ...changes }))}
              repository={repository}
            />
            {plan !== null && (
              <>
                <DetectedSettingsPanel
                  plan={plan}
                  saving={saveOption}
                  planError={planError}
                  edits={edits}
                  errors={errors}
                  onChange={change}
                />
                <div className={classes.halves}>
                  <DomainPanel
                    domain={domain}
                    traefik={traefik}
                    proxy={proxySettings}
                    edits={edits}
                    errors={errors}
                    onChange={change}
                  />
                  <ImageDistributionPanel edits={edits} errors={errors} onChange={change} />
                </div>
              </>
            )}
          </div>
          <div className={classes.column}>
            {plan !== null && (
              <RuntimePanel
                plan={plan}
                name={name}
                edits={edits}
                errors={errors}
                hasCommits={hasCommits}
                onChange={change}
              />
            )}
            <DeployPreviewPanel isKnown={debouncedAction !== null} preview={preview} error={error} />
          </div>
        </div>
      </div>
      <footer className={classes.footer}>
        <div className={classes.warnings}>
          <RiskNotice connectionId={connection.id} consent={consent} />
          <ConsequenceList label="Warnings" items={warnings} />
        </div>
        {createError !== null && <ErrorNotice title={`${name} was not created.`} error={createError} />}
        <div className={classes.actions}>
          <div className={classes.command}>
            {formProblem !== null ? (
              <p className={classes.missing} role="status">
                <StatusLabel status="warn">{formProblem.text}</StatusLabel>
                {formProblem.variables.length > 0 && (
                  <Button
                    size="compact-xs"
                    variant="subtle"
                    onClick={() => setEdits((previous) => withoutVariables(previous, formProblem.variables))}
                  >
                    {formProblem.variables.length === 1 ? 'Omit variable' : 'Omit variables'}
                  </Button>
                )}
              </p>
            ) : (
              preview !== null && <CommandLine commands={preview.commands} />
            )}
          </div>
          <Button
            component={Link}
            to={address.apps(connection.id)}
            variant="default"
            size="md"
            onClick={() =>
              formDraft.cancel(() => void navigate(`${address.newApp(connection.id)}?${search.toString()}`))
            }
          >
            Cancel
          </Button>
          <DisabledReason reason={blocked ?? disabledReason}>
            <Button
              size="md"
              loading={isCreating}
              {...(isFailing && { color: 'red' })}
              onClick={() => action !== null && create.mutate(consent.apply(action), { onSuccess: showApp })}
            >
              {`Create ${name || 'app'}${isFailing ? ' anyway' : ''}`}
            </Button>
          </DisabledReason>
        </div>
      </footer>
    </DetailPage>
  )
}

/** Returns the build plan that was detected in the repository, with the user's overrides applied. */
function usePlan(found: RepositoryInspection | null, edits: Edits) {
  const client = useClient()
  const overrides = toPlanOverrides(edits)
  const context = found?.context ?? ''
  const hasOverrides = found !== null && Object.keys(overrides).length > 0
  const planQuery = useQuery({
    queryKey: ['appPlan', context, overrides],
    queryFn: ({ signal }) => client.apps.plan({ context, ...overrides }, { signal }),
    enabled: hasOverrides,
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    retry: false,
  })
  return {
    plan: (hasOverrides ? planQuery.data : undefined) ?? found?.plan ?? null,
    isPlanned: !hasOverrides || (planQuery.isSuccess && !planQuery.isPlaceholderData),
    planError: hasOverrides && planQuery.error !== null ? errorData(planQuery.error) : null,
  }
}

/** Fetches a preview of the deploy. Does nothing while `action` is null. */
function useDeployPreview(
  connectionId: string,
  action: ActionInput | null,
  secretNames: Readonly<Record<string, string>>,
) {
  const actions = useMemo(
    () => (action === null ? [] : [toPreviewAction(action, Object.values(secretNames))]),
    [action, secretNames],
  )
  return usePreview(connectionId, actions, action !== null)
}

/** Tracks the secrets created with the app, so that retrying a rejected deploy does not create them twice. */
function useNewSecrets(app: string, plan: AppPlan | null, edits: Edits) {
  const { connection } = useCluster()
  const client = useClient()
  const names = useQuery(objectNamesQuery(client, connection.id)).data?.secrets
  const [createdSecrets, setCreatedSecrets] = useState<readonly NewSecret[]>([])
  const wanted = useMemo(
    () =>
      planNewSecrets({
        app,
        variables: plan === null ? [] : getVariables(plan, edits),
        names: names ?? [],
        created: createdSecrets,
      }),
    [app, plan, edits, names, createdSecrets],
  )
  return {
    secretNames: useMemo(
      () => Object.fromEntries(wanted.map(({ variable, name }) => [variable, name])),
      [wanted],
    ),
    createSecrets: async () => {
      for (const secret of wanted) {
        if (createdSecrets.includes(secret)) continue
        await client.actions.run({ connectionId: connection.id, action: toCreateSecretAction(secret) })
        setCreatedSecrets((previous) => [...previous, secret])
      }
    },
  }
}
