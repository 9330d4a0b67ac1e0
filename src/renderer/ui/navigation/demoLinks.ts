import { notifications } from '@mantine/notifications'

/** The demo's sites do not exist. Links to this computer, such as the manual and forwarded ports, still open. */
export function blockDemoLinks(isDemoOpen: () => boolean): void {
  const block = (event: MouseEvent): void => {
    const link = event.target instanceof Element ? event.target.closest('a[target=_blank]') : null
    if (!(link instanceof HTMLAnchorElement) || event.button > 1 || !isDemoOpen()) return
    if ([location.hostname, 'localhost', '127.0.0.1'].includes(link.hostname)) return
    event.preventDefault()
    notifications.show({
      id: link.href,
      title: 'The demo does not open websites',
      message: `On a real cluster, this link opens ${link.host}.`,
    })
  }
  document.addEventListener('click', block, true)
  document.addEventListener('auxclick', block, true)
}
