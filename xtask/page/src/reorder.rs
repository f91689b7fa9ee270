//! Sorts a module's functions by their opcodes. Instances of one generic function then lie side by side, and compress better.

use std::convert::Infallible;
use wasm_encoder::reencode::{Error, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, Module};
use wasmparser::{CodeSectionReader, FunctionBody, FunctionSectionReader, Parser, Payload, TypeRef};

/// Positions count the module's own functions, whose indexes follow those of the imported ones.
struct Order {
    imported: u32,
    old_positions: Vec<usize>,
    new_positions: Vec<u32>,
}

/// The module must have no custom section that refers to functions.
pub fn sorted(module: &[u8]) -> anyhow::Result<Vec<u8>> {
    let mut sorted = Module::new();
    Order::of(module)?.parse_core_module(&mut sorted, Parser::new(0), module)?;
    Ok(sorted.finish())
}

impl Order {
    fn of(module: &[u8]) -> wasmparser::Result<Order> {
        let mut imported = 0;
        let mut functions = Vec::new();
        for payload in Parser::new(0).parse_all(module) {
            let payload = payload?;
            if let Payload::ImportSection(imports) = payload {
                for import in imports.into_imports() {
                    imported += u32::from(matches!(import?.ty, TypeRef::Func(_)));
                }
            } else if let Payload::CodeSectionEntry(body) = payload {
                functions.push(opcodes(module, &body)?);
            }
        }

        let mut old_positions: Vec<usize> = (0..functions.len()).collect();
        old_positions.sort_by_key(|old| &functions[*old]);
        let mut new_positions = vec![0; functions.len()];
        for (new, old) in (0..).zip(&old_positions) {
            new_positions[*old] = new;
        }
        Ok(Order { imported, old_positions, new_positions })
    }
}

fn opcodes(module: &[u8], body: &FunctionBody<'_>) -> wasmparser::Result<Vec<u8>> {
    let operators = body.get_operators_reader()?.into_iter_with_offsets();
    operators.map(|operator| operator.map(|(_, offset)| module[offset as usize])).collect()
}

impl Reencode for Order {
    type Error = Infallible;

    fn function_index(&mut self, index: u32) -> Result<u32, Error> {
        Ok(match index.checked_sub(self.imported) {
            Some(old) => self.imported + self.new_positions[old as usize],
            None => index,
        })
    }

    fn parse_function_section(
        &mut self,
        out: &mut FunctionSection,
        section: FunctionSectionReader<'_>,
    ) -> Result<(), Error> {
        let types = section.into_iter().collect::<Result<Vec<_>, _>>()?;
        for old in &self.old_positions {
            out.function(types[*old]);
        }
        Ok(())
    }

    fn parse_code_section(
        &mut self,
        out: &mut CodeSection,
        section: CodeSectionReader<'_>,
    ) -> Result<(), Error> {
        let bodies = section.into_iter().collect::<Result<Vec<_>, _>>()?;
        for old in self.old_positions.clone() {
            self.parse_function_body(out, bodies[old].clone())?;
        }
        Ok(())
    }
}
