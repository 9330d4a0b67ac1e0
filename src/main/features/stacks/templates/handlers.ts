import type { Handlers } from '#shared/contract/index.ts'
import type { Core } from '#core/core.ts'
import type { Catalogs } from './catalogs.ts'
import { fillTemplate } from './fillTemplate.ts'
import { loadBuiltInTemplates, type TemplateLibrary } from './templateLibrary.ts'

export const templatesHandlers = (
  library: TemplateLibrary,
  catalogs: Catalogs,
  isIsolatedDemo: Core['isIsolatedDemo'],
): Handlers['templates'] => ({
  list: async (input) => {
    // Refreshing a catalog, or using its templates, can contact a Git server.
    const addedCatalogs = isIsolatedDemo(input?.connectionId) ? [] : await catalogs.all()
    catalogs.refreshStale(addedCatalogs)
    const templates = [...(await loadBuiltInTemplates()), ...addedCatalogs.flatMap((each) => each.templates)]
    return {
      templates: templates.flatMap(({ entry, isHidden }) => (isHidden ? [] : [entry])),
      catalogues: addedCatalogs.map((each) => each.catalog),
    }
  },
  addCatalogue: (source, { signal }) => catalogs.add(source, signal),
  refreshCatalogue: ({ url }, { signal }) => catalogs.refresh(url, signal),
  removeCatalogue: ({ url }) => catalogs.remove(url),
  firstVisit: ({ connectionId, stack }, { signal }) => library.firstVisit(connectionId, stack, signal),
  files: async ({ connectionId, stack, answers, ...reference }, { signal }) =>
    fillTemplate(
      await library.find(reference),
      { stack, answers, previousValues: {} },
      await library.readTarget(connectionId, stack, answers.domain, signal),
      signal,
    ),
})
