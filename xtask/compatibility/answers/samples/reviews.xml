<reviews><review stars="5"><text>Calm crossing</text></review><review stars="1"><text>Rough crossing</text></review></reviews>
