// The renderer's entry point.
import '#api/zodWithoutEval.ts'
import './theme/styles.ts'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { DesktopContext } from '#api/desktop.ts'
import { App } from './App.tsx'
import { createLiveApi, type LiveApi } from '#api/liveApi.ts'
import { isDemoOpen, protectSharedSettings } from '#api/protectSharedSettings.ts'
import { connectApi } from '#api/client.ts'
import { createRouter, preloadPages } from './routes.tsx'
import { returnFocusAfterBusy } from '#ui/dialog/restoreButtonFocus.ts'
import { ignoreDoubleClicks } from '#ui/form/doubleClicks.ts'
import { blockDemoLinks } from '#ui/navigation/demoLinks.ts'
import { handleNewWindowClicks } from '#ui/navigation/newWindowClicks.ts'

// If the user pastes a URL with a new access token, only the URL fragment changes, and the router would treat
// it as a route. Reload the page so that the app reads the new token.
window.addEventListener('hashchange', (event) => {
  if (!window.location.hash.startsWith('#token=')) return
  event.stopImmediatePropagation()
  window.location.reload()
})
const backend = connectApi()
const desktop =
  window.swarmdeckWire === undefined
    ? null
    : { client: backend.desktop, transportStatus: backend.transportStatus }
const listConnections = () => api.connections.get().list ?? []
const client = protectSharedSettings(backend.client, listConnections)
const api: LiveApi = createLiveApi(client, backend.transportStatus, () => backend.retryNow())
returnFocusAfterBusy(document)
ignoreDoubleClicks()
handleNewWindowClicks()
blockDemoLinks(() => isDemoOpen(listConnections))
const root = document.querySelector('#root')

if (root) {
  createRoot(root).render(
    <StrictMode>
      <DesktopContext value={desktop}>
        <App api={api} router={createRouter()} />
      </DesktopContext>
    </StrictMode>,
  )
  // Ignore preload errors. If a page cannot be loaded, the error is shown when the user opens that page.
  preloadPages().catch(() => {})
}
