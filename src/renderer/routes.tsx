// The route table. A hash router lets one HTML file serve every URL, in both the desktop app and the browser.
// Welcome and Overview are in the entry bundle. Other pages load lazily, and the most used ones are preloaded.
import { createHashRouter, Navigate, type RouteObject } from 'react-router'
import { ClusterPages } from './features/appShell/ClusterPages.tsx'
import { DemoRedirect } from './features/appShell/DemoRedirect.tsx'
import { Frame } from './features/appShell/Frame.tsx'
import { NotFoundPage } from './features/appShell/NotFoundPage.tsx'
import { PageError } from './features/appShell/PageError.tsx'
import { OverviewPage } from './features/overview/OverviewPage.tsx'
import { LaunchRedirect } from './features/welcome/LaunchRedirect.tsx'
import { WelcomePage } from './features/welcome/WelcomePage.tsx'

export const clusterRoutes: RouteObject[] = [
  { index: true, element: <Navigate to="overview" replace /> },
  { path: 'overview', element: <OverviewPage /> },
  {
    path: 'topology',
    lazy: async () => ({ Component: (await import('./features/topology/TopologyPage.tsx')).TopologyPage }),
  },
  {
    path: 'metrics',
    lazy: async () => ({ Component: (await import('./features/metrics/MetricsPage.tsx')).MetricsPage }),
  },
  {
    path: 'nodes',
    lazy: async () => ({ Component: (await import('./features/nodes/NodesPage.tsx')).NodesPage }),
  },
  {
    path: 'nodes/network-test',
    lazy: async () => ({
      Component: (await import('./features/nodes/network/NetworkTestPage.tsx')).NetworkTestPage,
    }),
  },
  {
    path: 'nodes/:node',
    lazy: async () => ({ Component: (await import('./features/nodes/NodePage.tsx')).NodePage }),
  },
  {
    path: 'services',
    lazy: async () => ({ Component: (await import('./features/services/ServicesPage.tsx')).ServicesPage }),
  },
  {
    path: 'services/new',
    lazy: async () => ({
      Component: (await import('./features/services/form/CreateServicePage.tsx')).CreateServicePage,
    }),
  },
  {
    path: 'services/:service/tasks/:task/:tab?',
    lazy: async () => ({ Component: (await import('./features/tasks/TaskPage.tsx')).TaskPage }),
  },
  {
    path: 'services/:service/:tab?',
    lazy: async () => ({ Component: (await import('./features/services/ServicePage.tsx')).ServicePage }),
  },
  {
    path: 'logs',
    lazy: async () => ({ Component: (await import('./features/services/LogsPage.tsx')).LogsPage }),
  },
  {
    path: 'stacks',
    lazy: async () => ({ Component: (await import('./features/stacks/StacksPage.tsx')).StacksPage }),
  },
  {
    path: 'deploy',
    lazy: async () => ({
      Component: (await import('./features/deploy/DeployPage.tsx')).DeployPage,
    }),
  },
  ...['stacks/+new', 'stacks/:stack/edit'].map((path) => ({
    path,
    lazy: async () => ({
      Component: (await import('./features/stacks/editor/StackEditorPage.tsx')).StackEditorPage,
    }),
  })),
  {
    path: 'stacks/:stack/history/:revision',
    lazy: async () => ({
      Component: (await import('./features/stacks/history/StackRollbackPage.tsx')).StackRollbackPage,
    }),
  },
  {
    path: 'stacks/:stack/:tab?',
    lazy: async () => ({ Component: (await import('./features/stacks/StackPage.tsx')).StackPage }),
  },
  {
    path: 'apps',
    lazy: async () => ({ Component: (await import('./features/apps/AppsPage.tsx')).AppsPage }),
  },
  {
    path: 'apps/+new',
    lazy: async () => ({ Component: (await import('./features/apps/new/NewAppPage.tsx')).NewAppPage }),
  },
  {
    path: 'apps/:app/:tab?',
    lazy: async () => ({ Component: (await import('./features/apps/AppPage.tsx')).AppPage }),
  },
  {
    path: 'sites',
    lazy: async () => ({ Component: (await import('./features/sites/SitesPage.tsx')).SitesPage }),
  },
  {
    path: 'storage',
    lazy: async () => ({ Component: (await import('./features/storage/StoragePage.tsx')).StoragePage }),
  },
  {
    path: 'storage/+new',
    lazy: async () => ({ Component: (await import('./features/storage/NewVolumePage.tsx')).NewVolumePage }),
  },
  {
    path: 'storage/+shares',
    lazy: async () => ({ Component: (await import('./features/storage/SharesPage.tsx')).SharesPage }),
  },
  {
    path: 'backups',
    lazy: async () => ({ Component: (await import('./features/backupsPage/BackupsPage.tsx')).BackupsPage }),
  },
  {
    path: 'storage/:volume/:tab?',
    lazy: async () => ({ Component: (await import('./features/storage/VolumePage.tsx')).VolumePage }),
  },
  {
    path: 'secrets',
    lazy: async () => ({ Component: (await import('./features/secrets/SecretsPage.tsx')).SecretsPage }),
  },
  {
    path: 'secrets/secret/:name',
    lazy: async () => ({ Component: (await import('./features/secrets/SecretOrConfigPage.tsx')).SecretPage }),
  },
  {
    path: 'secrets/config/:name',
    lazy: async () => ({ Component: (await import('./features/secrets/SecretOrConfigPage.tsx')).ConfigPage }),
  },
  {
    path: 'networks/:network',
    lazy: async () => ({ Component: (await import('./features/networks/NetworkPage.tsx')).NetworkPage }),
  },
  {
    path: 'networks',
    lazy: async () => ({ Component: (await import('./features/networks/NetworksPage.tsx')).NetworksPage }),
  },
  {
    path: 'images',
    lazy: async () => ({ Component: (await import('./features/images/ImagesPage.tsx')).ImagesPage }),
  },
  {
    path: 'automation/alerts',
    lazy: async () => ({ Component: (await import('./features/alerts/AlertsPage.tsx')).AlertsPage }),
  },
  {
    path: 'automation',
    lazy: async () => ({
      Component: (await import('./features/automation/AutomationPage.tsx')).AutomationPage,
    }),
  },
  {
    path: 'activity',
    lazy: async () => ({ Component: (await import('./features/activity/ActivityPage.tsx')).ActivityPage }),
  },
  {
    path: 'cluster',
    lazy: async () => ({ Component: (await import('./features/cluster/ClusterPage.tsx')).ClusterPage }),
  },
  {
    path: 'cluster/recovery',
    lazy: async () => ({
      Component: (await import('./features/cluster/recovery/RecoveryPage.tsx')).RecoveryPage,
    }),
  },
  { path: '*', element: <NotFoundPage /> },
]

const routes: RouteObject[] = [
  {
    element: <Frame />,
    errorElement: <PageError />,
    // Page code usually loads so quickly that a loading placeholder is not needed.
    hydrateFallbackElement: <></>,
    children: [
      {
        errorElement: <PageError />,
        children: [
          { index: true, element: <WelcomePage /> },
          { path: 'demo', element: <DemoRedirect /> },
          { path: 'launch/:lastCluster', element: <LaunchRedirect /> },
          {
            path: 'settings',
            lazy: async () => ({
              Component: (await import('./features/settings/SettingsPage.tsx')).SettingsPage,
            }),
          },
          {
            path: 'setup/:setupId/:step?',
            lazy: async () => ({ Component: (await import('./features/setup/SetupPage.tsx')).SetupPage }),
          },
          {
            path: 'c/:connectionId',
            element: <ClusterPages />,
            children: [{ errorElement: <PageError />, children: clusterRoutes }],
          },
          { path: '*', element: <NotFoundPage /> },
        ],
      },
    ],
  },
]

/**
 * How long to wait before preloading. An idle callback alone would start too early, because the browser is
 * idle while the first page waits for its data.
 */
const PRELOAD_DELAY_MS = 1500
const PRELOADED_PATHS = ['services', 'stacks', 'nodes', 'topology', 'services/:service/:tab?']

/** Preloads the most used pages one at a time while the browser is idle. */
export async function preloadPages(): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, PRELOAD_DELAY_MS))
  for (const path of PRELOADED_PATHS) {
    await new Promise((resolve) =>
      'requestIdleCallback' in window ? requestIdleCallback(resolve) : setTimeout(resolve, 200),
    )
    const { lazy } = clusterRoutes.find((route) => route.path === path) ?? {}
    if (typeof lazy === 'function') await lazy()
  }
}

/** Remove the access token from the URL fragment before calling this, or the router treats it as a route. */
export const createRouter = () => createHashRouter(routes)
