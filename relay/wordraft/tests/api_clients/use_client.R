# Uses the client that OpenAPI Generator generates, against the relay in WORDRAFT_ORIGIN.

library(wordraft, lib.loc = "library")

client <- ApiClient$new(base_path = Sys.getenv("WORDRAFT_ORIGIN"))
room <- "lobby"

# The generated code calls `toJSONString` on every body, even on one that is not JSON.
raw_body <- function(text) list(toJSONString = function() charToRaw(text))

# Only the methods `...WithHttpInfo` allow optional parameters to be left out.
text <- TextsApi$new(client)$AddDocumentWithHttpInfo(room, raw_body("one two two"), name = "sample.txt")$content
stopifnot(inherits(text, "AddedFile"), identical(text$name, "sample.txt"), identical(text$bytes, 11L))

words <- QuestionsApi$new(client)$ListWordsWithHttpInfo(room)$content$words
stopifnot(identical(sapply(words, function(word) paste(word$word, word$count)), c("two 2", "one 1")))

keys <- KeysApi$new(client)
put <- keys$PutKeyWithHttpInfo(room, "a/b c", raw_body("red"))$content
value <- keys$ReadKeyWithHttpInfo(room, "a/b c", .parse = FALSE)$content
stopifnot(identical(put$version, 1L), identical(value, "red"))

change <- keys$PollKeysWithHttpInfo(room, after = 0, values = TRUE)$content$changes[[1]]
stopifnot(identical(c(change$event, change$key, change$value), c("put", "a/b c", "red")))

# Only Boolean parameters may be in upper case: a prefix keeps its case.
invisible(keys$PutKeyWithHttpInfo(room, "TRUE", raw_body("yes")))
listed <- keys$ListKeysWithHttpInfo(room, prefix = "TRUE", values = TRUE)$content$keys
stopifnot(identical(sapply(listed, function(row) row$value), "yes"))

failure <- tryCatch(keys$ReadKeyWithHttpInfo(room, "missing"), ApiException = function(condition) condition$ApiException)
stopifnot(
  identical(failure$status, 404L),
  inherits(failure$error_object, "ErrorResponse"),
  identical(failure$error_object$error$code, "not_found")
)
