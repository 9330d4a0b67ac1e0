import { createServer } from 'node:http'
import postgres from 'postgres'

const PRODUCT = 'Coffee, $12'

const sql = postgres(process.env.DATABASE_URL, { onnotice: () => {} })
await sql`create table if not exists orders (id serial primary key, product text not null)`

async function respond(request, response) {
  if (request.method === 'POST') {
    await sql`insert into orders (product) values (${PRODUCT})`
    console.log(`New order: ${PRODUCT}`)
    response.writeHead(303, { location: '/' }).end()
    return
  }
  const [{ count }] = await sql`select count(*) from orders`
  response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(`<!doctype html>
<title>Shop</title>
<h1>${PRODUCT}</h1>
<form method="post"><button>Buy</button></form>
<p>Orders: ${count}</p>
`)
}

const server = createServer((request, response) => {
  respond(request, response).catch((error) => {
    console.error(error.message)
    response.writeHead(500).end()
  })
})
server.listen(8000, () => console.log('Listening on port 8000'))

// Finish the open requests when a deploy replaces this container.
process.on('SIGTERM', () => server.close(() => void sql.end()))
