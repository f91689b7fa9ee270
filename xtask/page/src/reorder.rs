//! Sorts a module's functions by their opcodes. Instances of one generic function then lie side by side, and compress better.
//!
//! Instances that have become identical are kept only once.

use std::collections::HashMap;
use std::convert::Infallible;
use wasm_encoder::reencode::{Error, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, MemArg, Module};
use wasmparser::{CodeSectionReader, FunctionBody, FunctionSectionReader, Parser, Payload, TypeRef};

/// Positions count the module's own functions, whose indexes follow those of the imported ones.
struct Order {
    imported: u32,
    old_positions: Vec<usize>,
    new_positions: Vec<u32>,
}

/// The module must have no custom section that refers to functions, and no atomic instructions.
pub fn sorted(module: &[u8]) -> anyhow::Result<Vec<u8>> {
    let order = &mut Order::of(module)?;
    let mut output = Module::new();
    order.parse_core_module(&mut output, Parser::new(0), module)?;

    // Functions that called different copies may be identical now.
    let has_merged = order.old_positions.len() < order.new_positions.len();
    if has_merged { sorted(&output.finish()) } else { Ok(output.finish()) }
}

impl Order {
    fn of(module: &[u8]) -> wasmparser::Result<Order> {
        let mut imported = 0;
        let mut types = Vec::new();
        let mut bodies = Vec::new();
        for payload in Parser::new(0).parse_all(module) {
            match payload? {
                Payload::ImportSection(imports) => {
                    for import in imports.into_imports() {
                        imported += u32::from(matches!(import?.ty, TypeRef::Func(_)));
                    }
                }
                Payload::FunctionSection(section) => types = section.into_iter().collect::<Result<_, _>>()?,
                Payload::CodeSectionEntry(body) => bodies.push(body),
                _ => {}
            }
        }

        let functions = bodies.iter().map(|body| opcodes(module, body)).collect::<Result<Vec<_>, _>>()?;
        let mut all: Vec<usize> = (0..bodies.len()).collect();
        all.sort_by_key(|old| (&functions[*old], bodies[*old].as_bytes()));

        let mut order = Order { imported, old_positions: Vec::new(), new_positions: vec![0; bodies.len()] };
        let mut kept = HashMap::new();
        for old in all {
            order.new_positions[old] =
                *kept.entry((types[old], bodies[old].as_bytes())).or_insert_with(|| {
                    order.old_positions.push(old);
                    order.old_positions.len() as u32 - 1
                });
        }
        Ok(order)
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

    /// Alignment is only a hint, and compresses best if it is the same everywhere.
    fn mem_arg(&mut self, access: wasmparser::MemArg) -> Result<MemArg, Error> {
        Ok(MemArg { offset: access.offset, align: 0, memory_index: access.memory })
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
