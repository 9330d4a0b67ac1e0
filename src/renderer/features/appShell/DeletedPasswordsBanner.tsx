// Lists the saved passwords that were deleted at startup because no keyring protected them.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery } from '#api/queries.ts'
import { Banner } from '#ui/notice/Banner.tsx'

/**
 * This sessionStorage key is set when the user dismisses the banner. Without it, the banner would reappear
 * after every page reload, because the backend reports the deleted passwords until it restarts.
 */
const DISMISSED_KEY = 'swarmdeck.deletedPasswords'

export function DeletedPasswordsBanner() {
  const { data } = useQuery(appInfoQuery(useClient()))
  const [isDismissed, setDismissed] = useState(() => sessionStorage.getItem(DISMISSED_KEY) !== null)
  const deleted = data?.secrets.deleted ?? []
  if (isDismissed || deleted.length === 0) return null
  const dismiss = () => {
    sessionStorage.setItem(DISMISSED_KEY, 'read')
    setDismissed(true)
  }
  return (
    <Banner
      status="warn"
      actions={
        <Button size="xs" variant="default" onClick={dismiss}>
          Dismiss
        </Button>
      }
    >
      <b>Saved passwords deleted from disk: {deleted.join(', ')}.</b> They were stored without the protection
      of a keyring. Swarmdeck keeps them in memory until it closes. After that, you will need to enter them
      again.
    </Banner>
  )
}
