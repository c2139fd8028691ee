# Mappings for what known programs save. See preset in presets.go.

- name: etcd's robustness tests
  signs: [ClientId, Call, Return, Input.Type, Input.Txn, Input.Range, Output.Revision]
  field:
    f: Input.Txn.OperationsOnSuccess.0.Type | Input.Type
    key: >-
      Input.Txn.OperationsOnSuccess.0.Put.Key | Input.Txn.OperationsOnSuccess.0.Delete.Key |
      Output.Range.KVs.0.Key | Input.Txn.OperationsOnSuccess.0.Range.Start | Input.Range.Start
    value: Input.Txn.OperationsOnSuccess.0.Put.Value.Value | Input.Txn.OperationsOnSuccess.0.Put.Value.Hash
    output: >-
      Output.Range.KVs.0.Value.Value | Output.Range.KVs.0.Value.Hash |
      Output.Txn.Results.0.KVs.0.Value.Value | Output.Txn.Results.0.KVs.0.Value.Hash
    failed: Output.Txn.Failure
    unknown: Output.PartialResponse | Output.Persisted
    error: Output.Error | Output.ClientError
    type: none
    version: none
  function:
    put-operation: write
    delete-operation: delete
    range-operation: read
    range: read
    leaseGrant: none
    defragment: none
    compact: none
  returns: {write: none, delete: none}
  ignore: [Input, Output]
  several: [Input.Range.End]
  each: Output.Range.KVs
  unread: [Input.Range.Revision, Input.Txn.OperationsOnSuccess.0.Range.End]
  unfit:
    - Input.LeaseRevoke
    - Input.Txn.OperationsOnSuccess.1
    - Input.Txn.OperationsOnFailure.*.Put.Key
    - Input.Txn.OperationsOnFailure.*.Delete.Key
