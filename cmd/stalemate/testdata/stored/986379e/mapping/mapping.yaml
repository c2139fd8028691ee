field: {process: worker, f: req.0, key: req.1, value: req.2, call: t.0, return: t.1, outcome: res.code, output: res.body}
function: {0: get, 1: put}
word: {200: ok, 412: fail, 504: unknown}
returns: {write: none}
ignore: [trace]
