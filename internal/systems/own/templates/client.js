// A client of a key-value database. Each line of standard input is one operation:
//   {"id": 1, "type": "invoke", "f": "write", "key": "s1-k0", "value": 7}
// Send it back with its type changed:
//   ok    it happened; for a read, "value" is what was read (null: no such key)
//   fail  it certainly did not happen
//   info  the outcome is unknown
// Do not try again, and switch off retries of your client library: a write that is sent
// twice looks like a bug of the database. If this program ends, the operation counts as
// info, and the program is started again.
const readline = require('node:readline')

const store = `http://${process.argv[2]}/`

// After these, nothing has happened. After any other error, a write may still take effect.
const refusals = [307, 308, 400, 401, 403, 404, 405, 409, 412, 421, 429]

async function main () {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const op = JSON.parse(line)
    const request = op.f === 'read' ? {} : { method: 'PUT', body: String(op.value) }
    const answer = await fetch(store + op.key, { ...request, redirect: 'manual' })
    const body = await answer.text()
    op.type = 'ok'
    if (op.f === 'read' && answer.status === 404) {
      op.value = null
    } else if (![200, 201, 204].includes(answer.status)) {
      op.type = refusals.includes(answer.status) ? 'fail' : 'info'
      op.error = `status ${answer.status}`
    } else if (op.f === 'read') {
      op.value = JSON.parse(body)
    }
    console.log(JSON.stringify(op))
  }
}

main()
