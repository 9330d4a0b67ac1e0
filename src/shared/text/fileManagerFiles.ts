/** Finder and Explorer leave these hidden files in the folders that they show or copy. */
export const isFileManagerFile = (name: string): boolean =>
  /^(?:\.DS_Store|\._.+|Icon\r|Thumbs\.db|desktop\.ini|.+:Zone\.Identifier)$/i.test(name)
