import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useNavigate } from 'react-router'
import { useApi } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { address } from '#api/pageUrls.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { stackDraftKey, startDraft } from '../stackDrafts/stackDraft.ts'
import { translateDraft } from '../stackDrafts/translateDraft.ts'
import { createSampleProject, SAMPLE_STACK } from './sampleProject.ts'
import classes from './StackPage.module.css'

/**
 * Offers the sample project in the demo, and then its next version.
 * @param page the name of the stack whose page is open
 */
export function SampleProjectNotice({ page }: { readonly page?: string }) {
  const stack = SAMPLE_STACK
  const { client, drafts } = useApi()
  const navigate = useNavigate()
  const { id: connectionId, demo: isDemo } = useClusterSelect(({ connection }) => connection)
  const isDeployed = useClusterSelect(({ services }) => services.some((each) => each.stack === stack))
  const { mutate, isPending, error } = useMutation({
    mutationFn: async () => {
      const [newest] = await client.stacks.revisions({ connectionId, stack })
      const source = createSampleProject((newest?.number ?? 0) + 1)
      const draft = await translateDraft(client, connectionId, { name: stack, source, isUnedited: true })
      const show = () => void navigate(address.stackDraft(connectionId))
      await startDraft(drafts.open(stackDraftKey(connectionId, null)), draft, show)
      show()
    },
  })
  if (!isDemo || (page ?? stack) !== stack) return null
  if (error !== null) return <ErrorNotice error={errorData(error)} onRetry={() => mutate()} />
  return (
    <div className={classes.underWay} style={page === undefined ? { margin: 0 } : undefined}>
      <span>
        {isDeployed
          ? 'The sample project has new code. Deploy it, and then roll back in the stack’s History.'
          : 'Try a sample Compose project with a website, a migration and a database. Its build is simulated.'}
      </span>
      <Button variant="default" size="xs" flex="none" loading={isPending} onClick={() => mutate()}>
        {isDeployed ? 'Open the next version' : 'Open the sample project'}
      </Button>
    </div>
  )
}
