// The template cards, with filters by category and catalog.
import { Button, Select } from '@mantine/core'
import { useState } from 'react'
import { Link } from 'react-router'
import { TEMPLATE_CATEGORIES, type TemplateEntry } from '#shared/model/apps/template.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { Logo } from '#ui/logo/Logo.tsx'
import { getCatalogName, openCatalogs } from '../stacks/templates/CatalogsDialog.tsx'
import { templateKey } from '../stacks/templates/templateForm.ts'
import { CardContent } from './Card.tsx'
import classes from './Deploy.module.css'

const MAX_CARDS = 48

interface TemplateGalleryProps {
  /** The templates that match the search. */
  readonly templates: readonly TemplateEntry[]
  readonly selected: TemplateEntry | undefined
  readonly isFirstDefault: boolean
}

export function TemplateGallery({ templates, selected, isFirstDefault }: TemplateGalleryProps) {
  const connectionId = useConnectionId()
  /** A category, or a catalog's URL. */
  const [filter, setFilter] = useState<string | null>(null)
  const [showsAll, setShowsAll] = useState(false)
  const categories = new Set(templates.map(({ category }) => category).filter(Boolean))
  const chips: readonly string[] = TEMPLATE_CATEGORIES.filter((each) => categories.has(each))
  const catalogs = [...new Set(templates.map(({ catalogue }) => catalogue).filter(Boolean))]
  const filtered = templates.filter(
    (each) => filter === null || [each.category, each.catalogue].includes(filter),
  )
  const shown = showsAll ? filtered : filtered.slice(0, MAX_CARDS)
  return (
    <section aria-label="Templates">
      <header className={classes.galleryHead}>
        <h2>Templates</h2>
        <div className={classes.filters} role="group" aria-label="Category">
          {[null, ...chips].map((each) => (
            <button key={each} type="button" aria-pressed={filter === each} onClick={() => setFilter(each)}>
              {each ?? 'All'}
            </button>
          ))}
          {catalogs.length > 0 && (
            <Select
              aria-label="Catalog or other category"
              placeholder="More"
              searchable
              data={[
                {
                  group: 'Catalogs',
                  items: catalogs.map((value) => ({ value, label: getCatalogName(value) })),
                },
                {
                  group: 'Categories',
                  items: [...categories].filter((each) => ![...chips, ...catalogs].includes(each)).sort(),
                },
              ]}
              value={chips.includes(filter ?? '') ? null : filter}
              onChange={setFilter}
            />
          )}
        </div>
        <Button variant="subtle" onClick={() => openCatalogs(connectionId)}>
          Catalogs…
        </Button>
      </header>
      <ul className={classes.templates}>
        {shown.map((template, index) => (
          <li key={templateKey(template)}>
            <Link
              className={classes.card}
              to={address.template(connectionId, templateKey(template))}
              replace
              aria-current={template === selected}
            >
              <CardContent
                icon={<Logo template={template.id} image={template.id.toLowerCase()} size={40} />}
                name={template.name}
                note={getCatalogName(template.catalogue)}
                description={template.sentence}
                isDefault={isFirstDefault && index === 0}
              />
            </Link>
          </li>
        ))}
      </ul>
      {shown.length === 0 && (
        <p className={classes.quiet} role="status">
          No template matches. To add more templates, choose Catalogs.
        </p>
      )}
      {shown.length < filtered.length && (
        <Button variant="default" mt="md" onClick={() => setShowsAll(true)}>
          Show all {filtered.length} templates
        </Button>
      )}
    </section>
  )
}
