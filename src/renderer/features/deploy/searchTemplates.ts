import type { TemplateEntry } from '#shared/model/apps/template.ts'

export const matchesName = ({ name, id }: TemplateEntry, query: string): boolean =>
  `${name} ${id}`.toLowerCase().includes(query.trim().toLowerCase())

/** Returns the templates that contain every word, with matches by name first. */
export function searchTemplates(templates: readonly TemplateEntry[], query: string): TemplateEntry[] {
  const words = query.toLowerCase().split(/\s+/)
  return templates
    .filter(({ name, id, sentence, category }) => {
      const text = `${name} ${id} ${sentence} ${category}`.toLowerCase()
      return words.every((word) => text.includes(word))
    })
    .sort((a, b) => Number(matchesName(b, query)) - Number(matchesName(a, query)))
}
