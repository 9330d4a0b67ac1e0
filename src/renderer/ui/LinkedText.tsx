// Renders the URLs in a text as links.
const webAddress = /(https?:\/\/[^\s,;()<>"']+)/

export function LinkedText({ text }: { readonly text: string }) {
  return text.split(webAddress).map((part, index) =>
    index % 2 === 0 ? (
      part
    ) : (
      <a key={index} href={part} target="_blank" rel="noreferrer">
        {part}
      </a>
    ),
  )
}
