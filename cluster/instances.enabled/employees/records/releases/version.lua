-- The `version` of package.json, which the host of a node does not have.
return '0.6.0'
