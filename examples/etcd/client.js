// A client of etcd over its HTTP gateway, which has keys and values in base64.
const readline = require('node:readline')

const encode = text => Buffer.from(String(text)).toString('base64')
const decode = text => Number(Buffer.from(text, 'base64').toString())

async function ask (what, body) {
  const answer = await fetch(`http://${process.argv[2]}/v3/${what}`, { method: 'POST', body: JSON.stringify(body) })
  const text = await answer.text()
  if (!answer.ok) throw new Error(text)
  return JSON.parse(text)
}

async function perform (op) {
  const key = encode(op.key)
  if (op.f === 'role') {
    const status = await ask('maintenance/status', {})
    op.value = status.leader === status.header.member_id ? `leader ${status.raftTerm}` : 'follower'
  } else if (op.f === 'read') {
    const { kvs } = await ask('kv/range', { key, serializable: op.path === 'serializable' })
    op.value = kvs ? decode(kvs[0].value) : null
    if (kvs) op.version = Number(kvs[0].mod_revision)
  } else if (op.f === 'write') {
    op.version = Number((await ask('kv/put', { key, value: encode(op.value) })).header.revision)
  } else {
    const [expected, next] = op.value
    const done = await ask('kv/txn', {
      compare: [{ key, target: 'VALUE', value: encode(expected) }],
      success: [{ requestPut: { key, value: encode(next) } }]
    })
    if (!done.succeeded) return 'fail'
    op.version = Number(done.header.revision)
  }
  return 'ok'
}

async function main () {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const op = JSON.parse(line)
    try {
      op.type = await perform(op)
    } catch (error) {
      op.type = 'info' // nobody knows whether it happened
      op.error = error.message
    }
    console.log(JSON.stringify(op))
  }
}

main()
