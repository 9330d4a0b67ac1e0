// Renders the URLs in a text as links.
const URL_PATTERN = /(https?:\/\/[^\s,;()<>"']+)/

export function LinkedText({ text }: { readonly text: string }) {
  return text.split(URL_PATTERN).map((part, index) =>
    index % 2 === 0 ? (
      part
    ) : (
      <a key={index} href={part} target="_blank" rel="noreferrer">
        {part}
      </a>
    ),
  )
}
