import type { Handlers } from '../../../../shared/contract/index.ts'
import type { Catalogues } from './catalogues.ts'
import { fillTemplate } from './fillTemplate.ts'
import { loadBuiltInTemplates, type Shelf } from './shelf.ts'

export const templatesHandlers = (shelf: Shelf, catalogues: Catalogues): Handlers['templates'] => ({
  list: async () => {
    const added = await catalogues.all()
    catalogues.refreshOld(added)
    const templates = [...(await loadBuiltInTemplates()), ...added.flatMap((each) => each.templates)]
    return {
      templates: templates.flatMap(({ entry, isHidden }) => (isHidden ? [] : [entry])),
      catalogues: added.map((each) => each.catalogue),
    }
  },
  addCatalogue: (source, { signal }) => catalogues.add(source, signal),
  refreshCatalogue: ({ url }, { signal }) => catalogues.refresh(url, signal),
  removeCatalogue: ({ url }) => catalogues.remove(url),
  firstVisit: ({ connectionId, stack }, { signal }) => shelf.firstVisit(connectionId, stack, signal),
  files: async ({ connectionId, stack, answers, ...place }, { signal }) =>
    fillTemplate(
      await shelf.find(place),
      { stack, answers, earlier: {} },
      await shelf.ground(connectionId, stack, answers.domain, signal),
      signal,
    ),
})
