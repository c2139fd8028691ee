// Prints the name and the term of each member that says that it leads. Arguments are name=host:port.
async function ask (name, address) {
  const answer = await fetch(`http://${address}/v3/maintenance/status`, { method: 'POST', body: '{}', signal: AbortSignal.timeout(500) })
  const status = await answer.json()
  if (status.leader && status.leader === status.header.member_id) console.log(name, status.raftTerm)
}

// A member that does not answer is left out. Its connection must not keep the program running.
Promise.allSettled(process.argv.slice(2).map(member => ask(...member.split('=')))).then(() => process.exit())
