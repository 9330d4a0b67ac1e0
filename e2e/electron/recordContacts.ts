import type { ElectronApplication } from '@playwright/test'

/**
 * Records the main process's TCP and UDP sockets, DNS lookups and child processes, and Chromium's HTTP requests.
 * Returns a function that lists them. Unix sockets are not recorded.
 */
export async function recordContacts(app: ElectronApplication): Promise<() => Promise<unknown>> {
  await app.evaluate(({ net }) => {
    const contacts: string[] = []
    Reflect.set(globalThis, 'specContacts', contacts)
    const types = /^(TCPCONNECT|UDP|GETADDRINFOREQ|GETNAMEINFOREQ|QUERY|PROCESS)WRAP$/
    process
      .getBuiltinModule('node:async_hooks')
      .createHook({ init: (_id, type) => void (types.test(type) && contacts.push(type)) })
      .enable()
    for (const name of ['fetch', 'request'] as const) {
      const apply = (send: () => unknown, self: unknown, args: unknown[]): unknown => {
        if (!String(args[0]).startsWith('file:')) contacts.push(`net.${name} ${JSON.stringify(args[0])}`)
        return Reflect.apply(send, self, args)
      }
      Reflect.set(net, name, new Proxy<object>(net[name], { apply }))
    }
  })
  const requests: string[] = []
  app.context().on('request', (request) => {
    if (/^https?:/.test(request.url())) requests.push(request.url())
  })
  return async () =>
    [await app.evaluate((): unknown => Reflect.get(globalThis, 'specContacts')), requests].flat()
}
