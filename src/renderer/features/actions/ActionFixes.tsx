// Lets the errors and findings inside it offer actions on a cluster.
import { Button } from '@mantine/core'
import { useMemo, type ReactNode } from 'react'
import { action } from '#shared/actions/index.ts'
import type { ActionFix } from '#shared/fix.ts'
import { FixContext } from '#ui/notice/Fixes.tsx'
import { useActionDialog } from './useActionDialog.tsx'

export function ActionFixes(props: { readonly connectionId: string; readonly children: ReactNode }) {
  const act = useActionDialog(props.connectionId)
  const handlers = useMemo(
    () => ({
      renderAction(fix: ActionFix) {
        // The always-on host may be newer, and name an unknown action.
        const { data } = action.safeParse(fix.action)
        return (
          data && (
            <Button key={fix.label} variant="default" size="xs" onClick={() => act(data)}>
              {fix.label}
            </Button>
          )
        )
      },
    }),
    [act],
  )
  return <FixContext value={handlers}>{props.children}</FixContext>
}
