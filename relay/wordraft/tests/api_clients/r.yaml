packageName: wordraft
# With these three options, a failed call raises a condition that has the parsed error.
returnExceptionOnFailure: true
errorObjectType: ErrorResponse
exceptionPackage: rlang
globalProperties:
  apiDocs: false
  apiTests: false
  modelDocs: false
  modelTests: false
