// Opens an app's URL in a new window.
import { toSiteName } from '#shared/model/apps/site.ts'

export const SiteLink = ({ url }: { readonly url: string }) => (
  <a href={url} target="_blank" rel="noreferrer">
    {toSiteName(url)}
  </a>
)
